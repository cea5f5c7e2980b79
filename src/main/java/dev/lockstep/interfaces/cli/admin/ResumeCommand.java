package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "resume",
        description = "Resume replication on a halted server. A server halts if too many files are missing from its"
                + " folder, or if the folder was restored to an older state.")
public final class ResumeCommand extends ApiCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = "--deletions",
            description = "Confirm that the missing files were deleted on purpose, and delete them on all servers.")
    private boolean isDeletions;

    @Option(
            names = "--restore",
            description = "Fetch the missing and outdated files again from the other servers. Local edits are kept.")
    private boolean isRestore;

    @Option(
            names = "--rollback",
            description = "Confirm that this folder was restored to an older state on purpose. All servers are rolled"
                    + " back to that state, and newer files are deleted.")
    private boolean isRollback;

    @Override
    protected int execute() throws IOException, InterruptedException {
        if (Stream.of(isDeletions, isRestore, isRollback)
                        .filter(isGiven -> isGiven)
                        .count()
                != 1) {
            throw new IllegalArgumentException(
                    "specify exactly one option: --restore (fetch the missing files again), --deletions (delete the"
                            + " missing files on all servers) or --rollback (roll all servers back to the state of"
                            + " this folder)");
        }
        List<ApiClient> nodes = api.connectAll();
        for (ApiClient node : nodes) {
            if (node.status().deletionsHalted() != null) {
                return resume(node);
            }
        }
        for (ClusterView.Row other : nodes.getFirst().cluster().nodes()) {
            if (other.halted()) {
                throw new IOException(
                        "replication is not halted on this server. Run this command on the halted server, "
                                + other.node());
            }
        }
        return resume(nodes.getFirst());
    }

    private int resume(ApiClient node) throws IOException {
        if (isRollback) {
            return post(
                    node,
                    "rollback",
                    "all servers will be rolled back to the state of this folder; newer files remain in the history");
        }
        return isRestore
                ? post(node, "restore", "the missing files are being restored; lockstep status shows the progress")
                : post(node, "resume", "deletions go on");
    }

    private static int post(ApiClient node, String order, String done) throws IOException {
        return ApiOptions.print(node.post("/v1/deletions/" + order, new RequestBodies.Empty(), TIMEOUT), done);
    }
}
