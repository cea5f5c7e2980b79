package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.cli.admin.MembersCommand;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "leave",
        description = "Copy this server's files to the other members, then remove this server from its cluster. The"
                + " folder is left unchanged, but is no longer replicated.")
public final class LeaveCommand extends ApiCommand {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration ASK_AGAIN = Duration.ofMillis(100);

    @Option(
            names = "--force",
            description = "Continue even if local changes are not committed, or if the cluster would lose its"
                    + " majority or the last copy of a file.")
    private boolean isForced;

    @Override
    protected int execute() throws InterruptedException {
        Path file = api.configuration();
        try {
            NodeConfig config = NodeOptions.of(file).configured(null);
            boolean isMeant = api.folder() == null
                    || Folders.containing(api.folder(), file).isPresent();
            if (isMeant && ExitReason.isOfRemoval(config.state())) {
                LogFormat.tell(LogFormat.UNCHANGED + config.node() + " is not a member");
                return ExitCode.OK;
            }
            return api.run(client -> leave(client, config, file));
        } catch (InvalidConfiguration unknown) {
            LogFormat.tell(String.valueOf(unknown.getMessage()));
            return ExitCode.FAILED;
        }
    }

    private int leave(ApiClient client, NodeConfig config, Path file) throws IOException, InterruptedException {
        if (!client.status().folder().equals(config.folder().toString())) {
            throw new IOException("the node that responded is not the node configured in " + file
                    + ". Use `lockstep members remove` instead");
        }
        if (!isForced) {
            requireCommitted(client.sync(PATIENCE), config);
        }
        try {
            int status = MembersCommand.remove(client, config.node().value(), isForced);
            if (status != ExitCode.OK && !ExitReason.isOfRemoval(config.state())) {
                return status;
            }
        } catch (IOException ended) {
            // A removed node exits, and may do so before it has sent the response.
            if (!awaitEnd(config)) {
                throw ended;
            }
            System.out.println(config.node() + MembersCommand.REMOVED);
        }
        if (awaitEnd(config)
                && InstalledService.runs(file)
                && api.otherFolders().isEmpty()) {
            InstalledService.remove();
        }
        return ExitCode.OK;
    }

    private static void requireCommitted(ApiClient.Answer sync, NodeConfig config) throws IOException {
        if (sync.statusCode() != HttpURLConnection.HTTP_OK) {
            throw new IOException(config.node() + " is still a member, because not all changes in its folder are"
                    + " committed. See `lockstep status`, or add --force to leave without replicating them");
        }
        List<PathProblem> changing = sync.as(SyncReport.class).changing();
        if (!changing.isEmpty()) {
            PathProblem file = changing.getFirst();
            throw new IOException(config.node() + " is still a member: " + file.path()
                    + " is not committed, because it " + file.reason() + ". Stop the program that writes to the"
                    + " file, or add --force to leave without replicating the file's changes");
        }
    }

    /// Waits until the node has exited because it was removed from the cluster. Returns false on timeout.
    private static boolean awaitEnd(NodeConfig config) throws InterruptedException {
        return Polling.every(ASK_AGAIN).atMost(PATIENCE).until(() -> ExitReason.isOfRemoval(config.state()));
    }
}
