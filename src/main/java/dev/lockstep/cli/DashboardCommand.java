package dev.lockstep.cli;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dashboard",
        description = "Print the address of the dashboard. If other machines can reach it, the address also"
                + " signs in one browser, once, within five minutes.")
final class DashboardCommand implements Callable<Integer> {
    private static final String LINK = "/v1/access/link";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Option(
            names = "--role",
            description =
                    "Permissions of the browser that it signs in: read, write or admin (default: ${DEFAULT-VALUE}).")
    private String role = "admin";

    @Option(
            names = "--name",
            description = "Of the person at that browser, for the journal (default: ${DEFAULT-VALUE}).")
    private String name = "browser";

    @Option(
            names = "--all-folders",
            description = "Print a line for each folder of this server: its path and the address.")
    private boolean isForAll;

    @Override
    public Integer call() throws InterruptedException {
        String body = ApiClient.json(Map.of("role", role, "name", name));
        if (!isForAll) {
            return api.order(LINK, body, TIMEOUT, "");
        }
        int code = ExitCode.OK;
        for (ApiOptions one : api.ofAllFolders()) {
            code = ExitCode.worse(code, one.run(node -> {
                String link = ApiClient.parse(node.post(LINK, body, TIMEOUT))
                        .path("command")
                        .asString();
                System.out.println(
                        ApiClient.parse(node.get("/v1/status")).path("folder").asString() + "  " + link);
                return ExitCode.OK;
            }));
        }
        return code;
    }
}
