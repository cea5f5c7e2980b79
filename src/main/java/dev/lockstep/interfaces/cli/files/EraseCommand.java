package dev.lockstep.interfaces.cli.files;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.base.text.Words;
import dev.lockstep.history.erase.ErasurePlan;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.Consent;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "erase",
        description = "Permanently remove the old versions of a file or directory from all members. The command first"
                + " shows what it would erase. Current files are never changed.")
public final class EraseCommand extends PathCommand {
    /// How long to wait for pending changes to be committed. For example, the user may have deleted the file just
    /// before running this command.
    private static final Duration SYNC_MAX = Duration.ofSeconds(5);

    private static final Duration ANSWER_MAX = Duration.ofHours(1);
    private static final Duration ASK_EVERY = Duration.ofMillis(250);

    @Parameters(paramLabel = "PATH", description = "A current or deleted file or directory in the folder.")
    private String path = "";

    @Option(
            names = "--older-than",
            paramLabel = "MOMENT",
            description = "Erase only the versions that were replaced or deleted before this point in time, such as 7d"
                    + " or 2026-12-21.")
    private @Nullable String olderThan;

    @Option(names = "--dry-run", description = "Only show what would be erased.")
    private boolean isDry;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean isAgreed;

    @Option(
            names = "--json",
            description = "Print what would be erased as JSON. With --yes, the JSON also includes the result.")
    private boolean isJson;

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description =
                    "How long to wait for all members, in seconds or with a unit such as 5m (default: ${DEFAULT-VALUE}).")
    private int timeoutSeconds = 120;

    @Override
    protected int execute() throws IOException, InterruptedException {
        // An empty path must not select the whole folder, because it may come from an unset variable in a script.
        if (path.isBlank()) {
            throw new IllegalArgumentException(
                    "the path is empty. Specify a file or directory. To erase all old versions, specify the"
                            + " folder itself");
        }
        if (!isDry && !isAgreed && !isJson && !Consent.canAsk()) {
            throw new IllegalArgumentException(
                    "cannot ask for confirmation without a terminal. Add --yes to erase, or --dry-run to see"
                            + " what would be erased");
        }
        return erase(api.connect());
    }

    private int erase(ApiClient client) throws IOException, InterruptedException {
        path = volume.resolve(path, client);
        String resolved = PathResolver.findUnambiguous(path, Path.of(""), client);
        String uri = "/v1/erase/" + PathArgument.encode(resolved);
        String moment = olderThan == null ? null : Moment.of(olderThan, client);
        var _ = client.sync(SYNC_MAX);
        ApiClient.Answer planned = client.post(uri, new RequestBodies.Erase(moment, true, null), ANSWER_MAX);
        ErasurePlan plan = planned.as(ErasurePlan.class);
        ResolvedArguments.tell(client, resolved, moment);
        boolean isPlanOnly = isDry || (isJson && !isAgreed);
        if (!isJson || isPlanOnly) {
            System.out.println(isJson ? planned.text() : text(plan, path));
        }
        if (isPlanOnly) {
            return ExitCode.OK;
        }
        if (!isAgreed && !Consent.ask("This cannot be undone. Erase?")) {
            return ExitCode.FAILED;
        }
        long index = client.post(
                        uri, new RequestBodies.Erase(Long.toString(plan.until()), false, plan.now()), ANSWER_MAX)
                .as(Responses.ErasureOrder.class)
                .index();
        List<String> unfinished = awaitMembers(client);
        if (isJson) {
            ObjectNode result =
                    ((ObjectNode) ApiClient.parse(planned)).put("index", index).put("done", unfinished.isEmpty());
            unfinished.forEach(result.putArray("unfinished")::add);
            System.out.println(result);
        } else if (unfinished.isEmpty()) {
            System.out.println(
                    plan.versions() == 0
                            ? "Nothing was erased, because no old version was found."
                            : "Erased on every member. Copies in backups, on removed servers and in free disk blocks are not"
                                    + " erased.");
        }
        if (unfinished.isEmpty()) {
            return ExitCode.OK;
        }
        System.err.println("lockstep: the erasure is not finished on " + String.join(", ", unfinished)
                + ". The erasure continues in the background, and offline members catch up later. Run"
                + " `lockstep status` to see whether it has finished");
        return ExitCode.NOT_IN_TIME;
    }

    /// Waits until all members have finished erasing, and returns the members that did not finish in time.
    private List<String> awaitMembers(ApiClient client) throws InterruptedException {
        AtomicReference<List<String>> unfinished = new AtomicReference<>(List.of("any member"));
        try (ProgressLine _ =
                new ProgressLine(() -> "waiting for " + String.join(", ", Objects.requireNonNull(unfinished.get())))) {
            return Polling.every(ASK_EVERY)
                    .atMost(Duration.ofSeconds(timeoutSeconds))
                    .poll(
                            () -> unfinished.updateAndGet(
                                    before -> erasing(client).orElse(before)),
                            List::isEmpty);
        }
    }

    /// Returns the members that are still erasing. The `Optional` is empty if the node does not respond, for
    /// example during a restart.
    private static Optional<List<String>> erasing(ApiClient client) {
        try {
            return Optional.of(
                    client.quietly("/v1/status").as(NodeStatus.class).history().erasing());
        } catch (IOException unanswered) {
            return Optional.empty();
        }
    }

    private static String text(ErasurePlan plan, String path) {
        List<String> lines = new ArrayList<>();
        lines.add(
                plan.versions() == 0
                        ? "The history of " + path + " has no version to erase."
                        : "To erase: " + Words.plainCount(plan.versions(), "old version", "old versions") + " of "
                                + Words.plainCount(plan.files(), "file", "files")
                                + ", " + Words.bytes(plan.bytes())
                                + " in all.");
        plan.some().forEach(one -> lines.add("  " + one));
        if (plan.files() > plan.some().size() && plan.some().size() == ErasurePlan.SOME_MAX) {
            lines.add("  and more");
        }
        if (plan.current() > 0) {
            lines.add(Words.plainCount(plan.current(), "current file is", "current files are")
                    + " kept. To erase a current version, change or delete its file first.");
        }
        if (!plan.shared().isEmpty()) {
            lines.add(
                    "The following files, or their old versions, have the same content. These files keep that content:");
            plan.shared().forEach(one -> lines.add("  " + one));
        }
        if (plan.hasMoreShared()) {
            lines.add("  and more");
        }
        if (!plan.otherReleases().isEmpty()) {
            lines.add("Other releases have this path, too. To remove it completely, delete and erase these paths:");
            plan.otherReleases().forEach(one -> lines.add("  " + one));
        }
        if (!plan.related().isEmpty()) {
            lines.add("These conflict copies and files of editors are kept. To remove them, delete and erase them:");
            plan.related().forEach(one -> lines.add("  " + one));
        }
        if (!plan.withOldAttributes().isEmpty()) {
            lines.add("These directories keep their former extended attributes until you delete and erase them:");
            plan.withOldAttributes().forEach(one -> lines.add("  " + one));
        }
        return String.join("\n", lines);
    }
}
