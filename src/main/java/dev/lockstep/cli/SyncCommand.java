package dev.lockstep.cli;

import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(name = "sync", description = "Wait until all changes made in the node's folder so far are committed.")
final class SyncCommand implements Callable<Integer> {
    @Mixin
    private ApiOptions api = new ApiOptions();

    @Option(names = "--all", description = "Also wait until every node has written them.")
    private boolean isEverywhere;

    @Option(
            names = "--up",
            description =
                    "Also wait until every server that answers has written them. The others are listed, and follow when"
                            + " they are back; so are files that a server cannot write.")
    private boolean isUp;

    @Option(
            names = "--scan",
            description =
                    "Compare the whole folder first, to find changes without events, such as writes through mmap.")
    private boolean isScan;

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description = "Timeout in seconds, or with a unit such as 5m (default: ${DEFAULT-VALUE}).")
    private int timeoutSeconds = 30;

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Override
    public Integer call() throws InterruptedException {
        return api.run(client -> {
            String body = "{\"all\":" + isEverywhere + ",\"up\":" + isUp + ",\"scan\":" + isScan + ",\"timeoutMillis\":"
                    + timeoutSeconds * 1000L + "}";
            ApiClient.Answer response = client.post("/v1/sync", body, Duration.ofSeconds(2L * timeoutSeconds));
            JsonNode report = ApiClient.parse(response);
            if (report.has("error")) {
                return ApiOptions.refused(response.statusCode(), response.body());
            }
            if (isJson) {
                System.out.println(response.body());
            } else if (response.statusCode() == 200) {
                String where =
                        isEverywhere ? ", in every folder" : isUp ? ", in the folder of every server that answers" : "";
                System.out.println("committed up to log index " + report.path("index") + where);
            }
            for (JsonNode server : report.path("absent")) {
                System.err.println("lockstep: " + server.asString() + " does not answer, and gets it when it is back");
            }
            for (JsonNode file : report.path("unplaced")) {
                System.err.println("lockstep: " + file.path("node").asString() + " cannot write "
                        + file.path("path").asString("a file") + ", and tries again: "
                        + file.path("reason").asString());
            }
            for (JsonNode line : report.path("unsettled")) {
                System.err.println("lockstep: not settled: " + line.asString());
            }
            return response.statusCode() == 200 ? ExitCode.OK : ExitCode.NOT_IN_TIME;
        });
    }
}
