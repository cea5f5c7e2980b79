package dev.lockstep.cli.admin;

import dev.lockstep.api.RequestBodies;
import dev.lockstep.cli.client.ApiClient;
import dev.lockstep.cli.client.ApiOptions;
import dev.lockstep.cli.text.ExitCode;
import dev.lockstep.cli.text.LogFormat;
import dev.lockstep.overview.ClusterView;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "resume", description = "End the halt of deletions on a server where too many files are missing.")
public final class ResumeCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Option(
            names = "--deletions",
            description = "The missing files were deleted on purpose: delete them on all servers.")
    private boolean isDeletions;

    @Option(names = "--restore", description = "Take the missing files again from the other servers.")
    private boolean isRestore;

    @Override
    public Integer call() throws InterruptedException {
        if (isDeletions == isRestore) {
            LogFormat.tell("say what becomes of the missing files: either --restore or --deletions");
            return ExitCode.WRONG_USAGE;
        }
        return api.runOnAll(nodes -> {
            for (ApiClient node : nodes) {
                if (node.status().deletionsHalted() != null) {
                    return resume(node);
                }
            }
            for (ClusterView.Row other : nodes.getFirst().cluster().nodes()) {
                if (other.halted()) {
                    LogFormat.tell("nothing is halted here: type this command on " + other.node());
                    return ExitCode.FAILED;
                }
            }
            return resume(nodes.getFirst());
        });
    }

    private int resume(ApiClient node) throws IOException {
        return ApiOptions.print(
                node.post(
                        isRestore ? "/v1/deletions/restore" : "/v1/deletions/resume",
                        new RequestBodies.Empty(),
                        TIMEOUT),
                isRestore ? "the missing files are placed again; lockstep status shows how far" : "deletions go on");
    }
}
