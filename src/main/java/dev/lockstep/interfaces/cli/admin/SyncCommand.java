package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "sync", description = "Wait until all changes made in the node's folder so far are committed.")
public final class SyncCommand extends JsonCommand {
    private static final Duration FIRST_ROUND = Duration.ofSeconds(5);
    /// With `--from-all`, the command stops sending requests when less than this time remains until its timeout.
    /// The other servers need at least this long to respond.
    private static final Duration LAST_ROUND_MIN = Duration.ofMillis(500);
    /// The longest timeout that the API accepts for one request.
    private static final Duration ROUND_MAX = Duration.ofHours(1);

    @Option(names = "--all", description = "Also wait until every node has written the changes to its folder.")
    private boolean isEverywhere;

    @Option(
            names = "--up",
            description = "Also wait until every reachable server has written the changes to its folder. Unreachable"
                    + " servers catch up later. The command lists the unreachable servers, and any files that a server"
                    + " cannot write.")
    private boolean isUp;

    @Option(
            names = "--from-all",
            description = "Wait for incoming instead of outgoing changes. The command returns when this folder has"
                    + " every change that was saved at or below PATH on any reachable server. Unreachable servers"
                    + " are listed.")
    private boolean isFromAll;

    @Parameters(
            arity = "0..1",
            paramLabel = "PATH",
            description = "With --from-all: the directory or file to wait for (default: the whole folder). The path"
                    + " does not have to exist yet.")
    private @Nullable String path;

    @Option(
            names = "--scan",
            description = "Scan the whole folder first. The scan finds changes that inotify does not report, such as"
                    + " writes through mmap.")
    private boolean isScan;

    @Option(names = "--timeout", converter = Amount.Seconds.class, description = TIMEOUT_HELP)
    private int timeoutSeconds = 30;

    @Override
    protected int execute() throws IOException, InterruptedException {
        if (isFromAll ? isEverywhere || isUp : path != null) {
            throw new IllegalArgumentException(
                    isFromAll
                            ? "--from-all cannot be combined with --all or --up: give one of them"
                            : "a path requires --from-all: add that option, or omit " + path);
        }
        return isFromAll ? gather(api.connect()) : commit(api.connect());
    }

    /// Implements `--from-all`, which waits for the changes from all reachable servers. Repeats the request with
    /// a timeout that doubles each time. Between requests, prints the files that are still pending.
    private int gather(ApiClient client) throws IOException {
        String uri = "/v1/gather/" + (path == null ? "" : PathArgument.uri(path, client));
        long deadline = System.nanoTime() + Duration.ofSeconds(timeoutSeconds).toNanos();
        for (Duration round = FIRST_ROUND; ; round = shorter(round.multipliedBy(2), ROUND_MAX)) {
            long begun = System.nanoTime();
            long millis = shorter(round, Duration.ofNanos(deadline - begun)).toMillis();
            ApiClient.Answer response =
                    client.post(uri, new RequestBodies.Gather(isScan, millis), round.plus(ApiClient.GATHER_MARGIN));
            GatherReport report = response.as(GatherReport.class);
            // If the request failed before its timeout, waiting longer will not fix the failure.
            boolean isEarly = Duration.ofNanos(System.nanoTime() - begun).toMillis() < millis;
            if (report.done() || isEarly || deadline - System.nanoTime() < LAST_ROUND_MIN.toNanos()) {
                return gathered(response, report);
            }
            report.unsettled().forEach(line -> LogFormat.tell("waiting: " + line));
        }
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private int gathered(ApiClient.Answer response, GatherReport report) throws IOException {
        if (isJson) {
            System.out.println(response.text());
        } else if (report.done()) {
            System.out.println((path == null ? "the folder" : path) + " is up to date as of log index " + report.index()
                    + ", and has the changes from all reachable servers");
        }
        for (String server : report.absent()) {
            LogFormat.tell(server + " does not answer, so its latest changes may be missing from" + " this folder");
        }
        return settled(report.done(), report.unsettled());
    }

    private int commit(ApiClient client) throws IOException {
        RequestBodies.Sync asked = new RequestBodies.Sync(isEverywhere, isUp, isScan, timeoutSeconds * 1000L);
        ApiClient.Answer response = client.post("/v1/sync", asked, Duration.ofSeconds(2L * timeoutSeconds));
        SyncReport report = response.as(SyncReport.class);
        if (isJson) {
            System.out.println(response.text());
        } else if (report.done()) {
            System.out.println("committed up to log index " + report.index() + where(isEverywhere, isUp, report));
        }
        for (String server : report.absent()) {
            LogFormat.tell(server + " does not answer. It will get the changes when it is back online");
        }
        for (String server : report.joining()) {
            LogFormat.tell(server + " is still joining the cluster, so this command did not wait for it");
        }
        for (PathProblem file : report.changing()) {
            LogFormat.tell((file.path().isEmpty() ? "a file" : file.path()) + " is not committed: it " + file.reason());
        }
        for (SyncReport.Unplaced file : report.unplaced()) {
            LogFormat.tell(file.node() + " cannot write "
                    + (file.path().isEmpty() ? "a file" : file.path()) + ", and will retry: "
                    + file.reason());
        }
        return settled(report.done(), report.unsettled());
    }

    /// Returns the end of the success message, which says which servers have written the changes to disk.
    static String where(boolean isEverywhere, boolean isUp, SyncReport report) {
        List<String> skipped = new ArrayList<>(report.joining());
        if (isEverywhere) {
            skipped.addAll(report.absent());
            return skipped.isEmpty() ? ", in every folder" : ", on all members except " + String.join(", ", skipped);
        }
        String except = skipped.isEmpty() ? "" : ", except " + String.join(", ", skipped);
        return isUp ? ", in the folder of every server that answers" + except : "";
    }

    private static int settled(boolean isDone, List<String> unsettled) {
        unsettled.forEach(line -> LogFormat.tell("not settled: " + line));
        return isDone ? ExitCode.OK : ExitCode.NOT_IN_TIME;
    }
}
