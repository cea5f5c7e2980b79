package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.UndoneUsage;
import dev.lockstep.disk.state.RunningTime;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maintains the copies that a read-only node saves when it reverts (undoes) local changes. This class counts the
/// copies, prunes them if `undone-age` is set, and logs summaries. It also fetches the base revision of a copy if
/// this node lacks it. The base revision is the version of the file before the local change. A single background
/// thread calls [#round].
final class UndoneKeeper {
    /// The node logs an error if the saved copies of reverted files exceed this total size, or if there are more
    /// than `FILES_MAX` copies. The node does not delete copies to stay within these limits.
    static final long BYTES_MAX = 1L << 30;

    static final long FILES_MAX = 100_000;

    private static final Duration PAUSE = Duration.ofSeconds(10);
    /// The pause after a call of [#round] lasts at least this many times as long as the call itself.
    private static final int PAUSE_FACTOR = 200;

    private static final Duration SUMMARY_EVERY = Duration.ofMinutes(10);
    private static final int ASKED_MAX = 10_000;
    private static final Logger log = LoggerFactory.getLogger(UndoneKeeper.class);

    private final UndoneFiles undone;
    private final Path directory;
    private final Supplier<Duration> ageMax;
    private final LongFunction<Duration> age;
    private final Fetcher bases;
    private final LongSupplier clock;

    /// The base revisions that this process has already fetched. A base revision is the version of a file before
    /// a reverted local change. Each revision is fetched only once, so that pruning it does not cause another
    /// download.
    private final Set<Content.File> asked = new HashSet<>();
    /// The base revisions (file versions before a reverted change) that this node lacked in the previous call of
    /// [#round]. A revision is fetched only if it is missing in two consecutive calls, because a revision is also
    /// briefly missing while the node writes it back to the folder.
    private Set<Content.File> lacking = Set.of();

    private long loggedChanges;
    private long summaryAtNanos;
    private boolean wasLarge;
    private boolean hasFailed;

    /// Copies the content of a file from the servers into this node's history.
    @FunctionalInterface
    interface Fetcher {
        /// @return false if the content was not fetched and a later attempt may succeed
        boolean fetch(Content.File content) throws IOException;
    }

    /// @param ageMax supplies the maximum age of a copy; zero keeps the copies indefinitely
    /// @param age returns the time that has passed since a file timestamp, which is given in nanoseconds since
    ///     1970
    /// @param clock a monotonic clock, in nanoseconds
    UndoneKeeper(
            UndoneFiles undone,
            Path directory,
            Supplier<Duration> ageMax,
            LongFunction<Duration> age,
            Fetcher bases,
            LongSupplier clock) {
        this.undone = undone;
        this.directory = directory;
        this.ageMax = ageMax;
        this.age = age;
        this.bases = bases;
        this.clock = clock;
        this.summaryAtNanos = clock.getAsLong();
    }

    static UndoneKeeper of(NodeConfig config, UndoneFiles undone, RunningTime time, ContentSearch search) {
        Fetcher bases = base -> {
            Holders holders = search.holders(List.of(base.digest()));
            return holders.isGone(base.digest()) || search.copyToHistory(base, holders.of(base.digest()));
        };
        return new UndoneKeeper(
                undone, config.undone(), () -> config.tuned().undoneAge(), time::since, bases, System::nanoTime);
    }

    /// Returns the current statistics about reverted changes. Thread-safe.
    UndoneStatus status() {
        UndoneUsage.UndoneChanges changes = undone.use().changes();
        UndoneUsage.Size size = undone.use().size();
        return new UndoneStatus(
                changes.count(),
                Objects.toString(changes.lastWritten(), null),
                size.files(),
                size.bytes(),
                undone.unsent().count(),
                size.bytes() > BYTES_MAX || size.files() > FILES_MAX,
                directory.toString());
    }

    /// @return the pause before the next call of this method
    Optional<Duration> round() {
        long beganNanos = clock.getAsLong();
        Duration pause = PAUSE;
        try {
            prune();
            Set<Content.File> before = lacking;
            lacking = undone.use().review(base -> !asked.contains(base));
            pause = Duration.ofNanos(Math.max(PAUSE.toNanos(), PAUSE_FACTOR * (clock.getAsLong() - beganNanos)));
            fetch(lacking.stream().filter(before::contains).toList());
            hasFailed = false;
        } catch (IOException failure) {
            if (!hasFailed) {
                log.atWarn()
                        .addKeyValue("cause", failure.toString())
                        .log("the saved copies of reverted files could not be checked");
            }
            hasFailed = true;
        }
        summarize(status());
        return Optional.of(pause);
    }

    private void prune() throws IOException {
        Duration limit = ageMax.get();
        long removed = undone.use()
                .measure(writtenNanos ->
                        !limit.isZero() && age.apply(writtenNanos).compareTo(limit) > 0);
        if (removed > 0) {
            log.atDebug().addKeyValue("files", removed).log("pruned old copies of reverted files");
        }
    }

    private void fetch(List<Content.File> contents) throws IOException {
        if (asked.size() > ASKED_MAX) {
            asked.clear();
        }
        for (Content.File base : contents) {
            if (!bases.fetch(base)) {
                return;
            }
            asked.add(base);
        }
    }

    private void summarize(UndoneStatus now) {
        if (now.changes() > loggedChanges && clock.getAsLong() - summaryAtNanos >= 0) {
            log.atWarn()
                    .addKeyValue("changes", now.changes() - loggedChanges)
                    .addKeyValue("lastWritten", Objects.requireNonNullElse(now.lastWritten(), ""))
                    .addKeyValue("copies", directory)
                    .log("local changes in this folder were reverted");
            loggedChanges = now.changes();
            summaryAtNanos = clock.getAsLong() + SUMMARY_EVERY.toNanos();
        }
        if (now.isLarge() && !wasLarge) {
            log.atError()
                    .addKeyValue("files", now.files())
                    .addKeyValue("bytes", now.bytes())
                    .addKeyValue("copies", directory)
                    .log("the copies of reverted files use a lot of disk space; delete the copies, or set undone-age");
        }
        wasLarge = now.isLarge();
    }
}
