package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.UsageReport;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "usage",
        description = "For each file and subdirectory of a directory, show the current size and the size of the old"
                + " versions. The largest are listed first.")
public final class UsageCommand extends PathCommand {
    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Path in the folder (default: its root).")
    private String path = "";

    @Option(
            names = "-n",
            paramLabel = "COUNT",
            description = "Number of entries to list (default and maximum: ${DEFAULT-VALUE}).")
    private int count = 10_000;

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Option(names = "--local", description = LOCAL_HELP)
    private boolean isLocal;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        String uri = "/v1/usage/" + (path.isEmpty() ? "" : PathArgument.uri(path, client)) + "?limit=" + count
                + (isLocal ? "&consistency=local" : "");
        String answer;
        try (InputStream body = client.open(uri)) {
            answer = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        } catch (ApiClient.Refused refused) {
            return ApiOptions.unread(refused);
        }
        System.out.println((isJson ? answer : text(ApiClient.read(answer, UsageReport.class))).stripTrailing());
        return ExitCode.OK;
    }

    private static String text(UsageReport report) {
        Table table = new Table(0, 1, 2);
        table.addHead("CURRENT", "OLD", "VERSIONS", "NAME");
        report.entries()
                .forEach(entry -> add(table, entry, entry.name() + (entry.type().equals("directory") ? "/" : "")));
        boolean isDirectory = report.total().type().equals("directory");
        add(
                table,
                report.total(),
                !isDirectory ? report.path() : report.isWhole() ? "total" : "total, including entries not listed");
        return table.toString();
    }

    private static void add(Table table, UsageReport.EntryUsage usage, String name) {
        table.add(
                Table.size(usage.bytes()),
                Table.size(usage.historyBytes()),
                usage.versions(),
                name + (usage.isDeleted() ? "  (deleted)" : ""));
    }
}
