package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Runs one hook at least once after every matching change, until the thread is interrupted. Each runner needs
/// its own thread.
///
/// The runner long-polls the API route `/v1/changes`. A change counts once it is written to the folder, and
/// [LateChanges] keeps it until then. Changes are collected into a batch until none has arrived for 200 ms, but for
/// at most 5 s. Each batch causes one run of [HookCommand].
///
/// The log index in [HookState] advances past a change only after a successful run, so no change is missed after
/// a restart. A failed run is retried with a backoff from 1 s to 5 minutes. If there are more than 100,000
/// changes, or if the node's journal no longer lists the changes, the command does not get a list of changes. A
/// hook that triggers itself more than 10 times a minute is paused for 5 minutes.
public final class HookRunner {
    private static final long QUIET_MILLIS = 200;

    private static final long GATHERING_NANOS_MAX = Duration.ofSeconds(5).toNanos();
    private static final int RETRY_SECONDS_MAX = 300;
    private static final int PLACING_SECONDS_MAX = 20;
    /// How many times per minute a hook may trigger itself before it is paused.
    private static final int OWN_RUNS_MAX = 10;

    private static final Duration PAUSE = Duration.ofMinutes(5);
    /// The maximum number of changes that are passed to one run. If there are more, the command gets no list and
    /// has to process all files.
    private static final int CHANGES_MAX = 100_000;
    /// A hook saves the log index that it has reached even if no change matches its paths. In that case, the
    /// index is saved each time it has advanced by this amount.
    private static final long SAVE_EVERY_INDEXES = 1_000;

    private final Hook hook;
    private final @Nullable Path stateFile;
    private final ApiClient.Connection connection;
    private final String path;
    private final LateChanges late;
    private final Deque<Instant> ownRuns = new ArrayDeque<>();
    private final List<ChangeStream.Received> changes = new ArrayList<>();
    /// True if the next run of the hook gets no list of changes, and so has to process all files. This happens in
    /// three cases: (1) the list is too long or no longer available, (2) the service was restarted after a failed
    /// run, or (3) an `at-start` hook runs for the first time.
    private boolean isAll;

    private Instant lastEnded = Instant.EPOCH;
    private volatile HookState state = new HookState("0", null, null, null);

    /// @param path      the watched directory, encoded as in API URLs; only changes below it trigger the hook
    /// @param stateFile the file in which the hook's progress is saved; null to save nothing
    public HookRunner(Hook hook, String path, @Nullable Path stateFile, ApiClient.Connection connection) {
        this.hook = hook;
        this.path = path;
        this.stateFile = stateFile;
        this.connection = connection;
        this.late = new LateChanges(connection, hook.paths(), this::stream);
    }

    HookState state() {
        return state;
    }

    /// Runs the hook after each matching change, until the thread is interrupted.
    ///
    /// @param since the log index or time to start from if there is no saved state; null to start from the
    ///     present
    /// @param begun called as soon as the starting log index is known. From then on, no change can be missed.
    public void run(@Nullable String since, Runnable begun) throws IOException, InterruptedException {
        HookState before = stateFile == null ? null : HookState.read(stateFile);
        if (before == null) {
            String now = since == null ? now() : since;
            isAll = hook.isAtStart();
            before = new HookState(now, null, null, null);
            if (isAll) {
                late.replaceWithRange(Long.parseLong(now), Long.parseLong(now));
            } else if (since == null) {
                save(before);
            }
        } else {
            // If the last run failed, the next run must process all files, because the list of changes was not
            // saved.
            isAll = before.failed() != null;
        }
        state = before;
        begun.run();
        ChangeStream stream = stream(before.index());
        int failures = 0;
        while (true) {
            int wait = failures == 0 ? Integer.MAX_VALUE : Math.min(1 << Math.min(failures - 1, 9), RETRY_SECONDS_MAX);
            try {
                String index = isAll && failures == 0 ? state.index() : gather(stream, wait);
                if (changes.isEmpty() && !isAll) {
                    passed(index);
                    continue;
                }
                failures = runOnce(index) ? 0 : failures + 1;
            } catch (ApiClient.Refused refused) {
                if (refused.statusCode() != HttpURLConnection.HTTP_GONE) {
                    throw refused;
                }
                // The journal no longer has the individual changes, so the next run has to process all files.
                isAll = true;
                failures = 0;
                changes.clear();
                String now = now();
                late.replaceWithRange(savedIndex(), Long.parseLong(now));
                state = state.at(now);
                stream = stream(state.index());
            }
        }
    }

    private ChangeStream stream(String since) {
        return new ChangeStream(connection, path, hook.paths(), false, since);
    }

    /// Returns the current log index, after waiting up to 20 s for all changes up to that index to be written to
    /// the folder. The wait does not cover a file that a program keeps open.
    private String now() throws IOException, InterruptedException {
        String index = Long.toString(connection
                .patiently("/v1/changes")
                .as(Responses.KnownRange.class)
                .index());
        // The response is ignored, because the hook continues even if this wait times out.
        var _ = connection.patiently("/v1/placed/" + index + "?wait=" + PLACING_SECONDS_MAX);
        return index;
    }

    /// Collects a batch of changes. Waits for the first change, and then keeps collecting until there is a short
    /// pause. Returns the log index at the end of the batch.
    ///
    /// @param seconds how long to wait for the first change
    private String gather(ChangeStream stream, int seconds) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
        ChangeStream.Page page = next(stream, seconds);
        while (page.changes().isEmpty() && System.nanoTime() - deadline < 0 && seconds != Integer.MAX_VALUE) {
            page = next(
                    stream, (int) Duration.ofNanos(deadline - System.nanoTime()).toSeconds() + 1);
        }
        long begunNanos = System.nanoTime();
        while (!page.changes().isEmpty()) {
            add(page.changes());
            if (System.nanoTime() - begunNanos > GATHERING_NANOS_MAX) {
                break;
            }
            Thread.sleep(QUIET_MILLIS);
            page = next(stream, 0);
        }
        return page.index();
    }

    /// Returns the next changes that are in the folder.
    private ChangeStream.Page next(ChangeStream stream, int seconds) throws IOException, InterruptedException {
        ChangeStream.Page page = stream.next(late.isEmpty() ? seconds : Math.min(seconds, 1));
        List<ChangeStream.Received> placed = late.sift(page.changes());
        if (late.size() > CHANGES_MAX) {
            late.replaceWithRange(savedIndex(), Long.parseLong(page.index()));
            isAll = true;
        }
        isAll |= late.hasRangeAdvanced();
        return new ChangeStream.Page(page.index(), placed);
    }

    /// Returns 0 if the hook was started from a time and has not advanced yet.
    private long savedIndex() {
        return Moment.isLogIndex(state.index()) ? Long.parseLong(state.index()) : 0;
    }

    private void add(List<ChangeStream.Received> more) {
        if (changes.size() + more.size() > CHANGES_MAX) {
            isAll = true;
            changes.clear();
        }
        if (!isAll) {
            changes.addAll(more);
            changes.sort(Comparator.comparingLong(change -> change.line().index()));
        }
    }

    private void passed(String index) throws IOException {
        long settled = late.settledIndex(Long.parseLong(index));
        if (settled - savedIndex() >= SAVE_EVERY_INDEXES) {
            save(state.at(Long.toString(settled)));
        }
    }

    private boolean runOnce(String index) throws IOException, InterruptedException {
        NodeStatus status = connection.patiently("/v1/status").as(NodeStatus.class);
        pauseIfOwn(status.node());
        Instant begun = Instant.now();
        HookCommand.Ending result = result(Path.of(status.folder()), index);
        lastEnded = Instant.now();
        // Print only the first line of the result, because the command's output has already been logged.
        System.out.println(
                hook.name() + ": " + result.text().lines().findFirst().orElse(""));
        HookState.Ran ran = new HookState.Ran(index, begun);
        if (result.isDone()) {
            changes.clear();
            isAll = false;
            save(new HookState(Long.toString(late.settledIndex(Long.parseLong(index))), ran, result.text(), null));
        } else {
            Instant failed = state.failed() == null ? begun : Objects.requireNonNull(state.failed());
            save(new HookState(state.index(), ran, result.text(), failed));
        }
        return result.isDone();
    }

    private HookCommand.Ending result(Path folder, String index) throws InterruptedException {
        try {
            if (hook.servers() != Hook.Servers.ALL) {
                return new LockedHook(hook, folder, index, late.settledIndex(Long.parseLong(index)), isAll)
                        .run(connection.open(), changes);
            }
            List<JsonNode> lines =
                    changes.stream().map(ChangeStream.Received::json).toList();
            return new HookCommand().run(hook, folder, index, lines, isAll);
        } catch (IOException impossible) {
            return new HookCommand.Ending(false, "failed: " + impossible.getMessage());
        }
    }

    /// Pauses a hook that keeps triggering itself by changing its own watched files. Such a hook would otherwise
    /// run in an endless loop.
    private void pauseIfOwn(String node) throws IOException, InterruptedException {
        HookState.Ran last = state.ran();
        boolean isOwn = last != null
                && !changes.isEmpty()
                && changes.stream()
                        .map(ChangeStream.Received::line)
                        .allMatch(change -> change.node().equals(node) && isWithin(change.time(), last.time()));
        Instant minuteAgo = Instant.now().minusSeconds(60);
        ownRuns.removeIf(run -> run.isBefore(minuteAgo));
        if (!isOwn) {
            ownRuns.clear();
            return;
        }
        ownRuns.add(Instant.now());
        if (ownRuns.size() > OWN_RUNS_MAX) {
            String text = "paused for 5 minutes: the hook seems to trigger itself by changing its own watched files";
            System.out.println(hook.name() + ": " + text);
            save(new HookState(state.index(), last, text, Instant.now()));
            Thread.sleep(PAUSE);
            ownRuns.clear();
        }
    }

    /// Returns whether a change was made during the hook's last run, or within one second after that run.
    private boolean isWithin(@Nullable String time, Instant begun) {
        return time != null
                && Instant.parse(time).isAfter(begun)
                && Instant.parse(time).isBefore(lastEnded.plusSeconds(1));
    }

    private void save(HookState next) throws IOException {
        state = next;
        if (stateFile != null) {
            next.write(stateFile);
        }
    }
}
