package dev.lockstep.interfaces.cli.files;

import dev.lockstep.base.text.Words;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "publish",
        description = "Copy a directory into the folder as a new release, and point the symlink PATH to that release."
                + " Each server switches the symlink as soon as it has all files of the release.")
public final class PublishCommand extends ApiCommand {
    private static final Duration ANSWER_MAX = Duration.ofSeconds(30);

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            paramLabel = "DIRECTORY PATH",
            arity = "1..2",
            description = "DIRECTORY is the directory to copy. PATH is the symlink in the folder that will point to"
                    + " the copy. With --back, specify only PATH.")
    private Path[] paths = {};

    @Option(names = "--back", description = "Roll back to the release before the current one.")
    private boolean isBack;

    @Option(
            names = "--keep",
            description = "Number of releases to keep. Older releases are deleted (default: ${DEFAULT-VALUE}).")
    private int keep = 5;

    @Override
    protected int execute() throws IOException, InterruptedException {
        if (paths.length != (isBack ? 1 : 2) || keep < 1) {
            String wrong =
                    keep < 1 ? "--keep must be at least 1" : "specify " + (isBack ? "PATH" : "DIRECTORY and PATH");
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), wrong);
        }
        ApiClient client = api.connect();
        NodeStatus status = client.status();
        String path = PathResolver.find(paths[paths.length - 1].toString(), client);
        Path folder = Path.of(status.folder());
        if (path.isEmpty()) {
            throw new IllegalArgumentException(
                    "the folder itself cannot be a release; specify a path inside the folder");
        }
        if (!Files.isDirectory(folder)) {
            throw new IOException(folder + " is not on this machine; run this command on " + status.node());
        }
        ResolvedArguments.tell(client, path);
        try {
            publish(new Releases(folder.resolve(path)), folder, client);
        } catch (FileSystemException refused) {
            throw new IOException(
                    refused.getFile() + ": "
                            + (refused.getReason() == null ? refused.getClass().getSimpleName() : refused.getReason()),
                    refused);
        }
        return follow(client, path);
    }

    private void publish(Releases releases, Path folder, ApiClient client) throws IOException, InterruptedException {
        Path release;
        if (isBack) {
            release = releases.before();
        } else {
            Releases.Made made;
            try (ProgressLine _ = new ProgressLine(() -> "copying " + paths[0] + "; " + client.work())) {
                made = releases.copy(paths[0]);
            }
            release = made.release();
            LogFormat.tell("copied " + paths[0].toRealPath());
            System.out.println(folder.relativize(release) + ": " + Words.plainCount(made.files(), "file", "files"));
        }
        if (releases.isDirectory()) {
            // A real directory is about to be replaced with a symlink to the release. Wait until all servers
            // have the release's files, because a server can only then make that replacement in one step.
            var _ = client.sync(ANSWER_MAX);
        }
        releases.publish(release);
        releases.keep(keep).forEach(old -> LogFormat.tell("deleted the old release " + old));
        System.out.println(folder.relativize(releases.link()) + " -> " + folder.relativize(release));
    }

    /// Waits until the servers that respond have switched to the release, and lists the servers that were
    /// skipped.
    private static int follow(ApiClient client, String path) throws IOException {
        SyncReport report = client.sync(ANSWER_MAX).as(SyncReport.class);
        for (String server : report.absent()) {
            LogFormat.tell(
                    server + " does not answer. That server will switch to the release after" + " receiving all files");
        }
        for (String server : report.joining()) {
            LogFormat.tell(server + " is still joining the cluster. That server will switch to the"
                    + " release after receiving all files");
        }
        if (report.done()) {
            System.out.println("published on every server that answers"
                    + (report.joining().isEmpty() ? "" : ", except " + String.join(", ", report.joining())));
            return ExitCode.OK;
        }
        LogFormat.tell("some servers do not have all files yet. Each server will point " + path
                + " to the release after receiving all files");
        return ExitCode.NOT_IN_TIME;
    }
}
