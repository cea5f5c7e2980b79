package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.status.EditTrace;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "trace",
        description = "Show how long each stage of replication took on each node, for the most recent edits of a file.")
public final class TraceCommand extends JsonCommand {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

    @Parameters(paramLabel = "PATH", description = "Path in the folder.")
    private String path = "";

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        ApiClient.Answer response = client.get("/v1/trace/" + PathArgument.uri(path, client));
        List<EditTrace.TracedStage> stages = response.as(Responses.Stages.class).stages();
        printServers(client);
        if (stages.isEmpty()) {
            System.err.println(
                    "lockstep: no node has a trace of " + path + ": only the last few thousand changes can be traced");
            return ExitCode.NOT_FOUND;
        }
        if (isJson) {
            System.out.println(response.text());
            return ExitCode.OK;
        }
        System.out.printf("%-14s %-12s %-8s %12s%n", "ENDED", "NODE", "STAGE", "TOOK");
        for (EditTrace.TracedStage stage : stages) {
            System.out.printf(
                    Locale.ROOT,
                    "%-14s %-12s %-8s %9.1f ms%n",
                    TIME.format(Instant.ofEpochMilli(stage.ended()).atZone(ZoneId.systemDefault())),
                    stage.node(),
                    stage.stage(),
                    stage.tookMillis());
        }
        return ExitCode.OK;
    }

    /// Prints the state of the file on each server. The lines go to standard error, so that scripts that read
    /// standard output get only the table.
    private void printServers(ApiClient client) throws IOException {
        client.get("/v1/state/" + PathArgument.uri(path, client))
                .as(Responses.OnServers.class)
                .servers()
                .forEach(server -> System.err.println(server.line()));
    }
}
