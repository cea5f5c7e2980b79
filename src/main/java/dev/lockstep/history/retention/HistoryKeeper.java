package dev.lockstep.history.retention;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.content.space.AvailableSpace;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.replication.replica.FolderReplica;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maintains old file contents in the background. It alternates between the [Pruner], which removes contents, and
/// [Redundancy], which copies under-replicated contents. Only one thread may call [#round] and [#work].
public final class HistoryKeeper {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    /// The pause between two calls of [#work] while more work is waiting, for example after a start. The pause is
    /// short so that checking a long history does not take minutes.
    private static final Duration BEHIND_PAUSE = Duration.ofMillis(50);
    /// The pause between two calls of [#work] while another thread is waiting for an up-to-date count of the
    /// under-replicated file contents ([HolderCount]).
    private static final Duration AWAITED_PAUSE = Duration.ofMillis(250);
    /// The maximum wait for the next commit. Pruning has to run even without commits, because other programs may
    /// fill the disk.
    private static final Duration REST_MAX = Duration.ofSeconds(10);

    private static final Duration PRUNE_EVERY = Duration.ofMinutes(1);
    private static final Duration PRUNE_MANY_EVERY = Duration.ofMinutes(10);
    private static final long MANY = 10_000;
    private static final Logger log = LoggerFactory.getLogger(HistoryKeeper.class);

    private final Redundancy.Sources parts;
    private final LogProgress progress;
    private final Pruner pruner;
    private final Redundancy redundancy;
    private final LongFunction<Duration> age;
    private long pruneAtNanos;

    /// @param age converts a timestamp (in nanoseconds since 1970) to the time that has elapsed since. The result
    ///     must be unaffected by jumps of the wall clock
    public HistoryKeeper(
            Redundancy.Sources parts,
            FolderIndex index,
            LogProgress progress,
            Supplier<Retention> retention,
            InstantSource clock,
            LongFunction<Duration> age) {
        FolderReplica replica = parts.replica();
        this.parts = parts;
        this.progress = progress;
        this.age = age;
        this.pruner = new Pruner(
                parts.catalog(),
                parts.store(),
                index,
                retention,
                new Pruner.Holds(
                        AwaitedContents.of(parts),
                        replica::isSyncingFailing,
                        new LastCopies(parts.self(), parts.servers(), parts.search())),
                clock,
                age);
        this.redundancy = new Redundancy(parts, pruner);
        this.pruneAtNanos = parts.clock().getAsLong();
    }

    /// Returns the disk usage of this node's old file versions. Any thread may call this.
    public long bytes() {
        return pruner.bytes();
    }

    /// Returns how far back this node's history reaches. Any thread may call this.
    public HistoryReach reach() {
        return pruner.reach();
    }

    /// See [Redundancy#knownErasure]. Any thread may call this.
    public long knownErasure() {
        return redundancy.knownErasure();
    }

    public AvailableSpace.Reclaimer spaceReclaimer() {
        return pruner;
    }

    /// Returns the current count of under-replicated file contents. Any thread may call this.
    public HolderCount holders() {
        return redundancy.count();
    }

    /// See [Redundancy#countWithout]. Any thread may call this.
    public HolderCount holdersWithout(NodeId voter) {
        HolderCount count = redundancy.countWithout(voter);
        progress.wake();
        return count;
    }

    /// Runs [#work]. If nothing is left to do, this also waits for the next commit.
    public Optional<Duration> round() throws InterruptedException {
        long seenIndex = parts.catalog().appliedIndex();
        Duration pause = work();
        if (pause.equals(PAUSE) && redundancy.isIdle()) {
            boolean _ = progress.await(seenIndex + 1, REST_MAX, redundancy::isOutdated);
        }
        return Optional.of(redundancy.isOutdated() && pause.equals(PAUSE) ? AWAITED_PAUSE : pause);
    }

    /// Prunes old file versions if pruning is due. Then counts the under-replicated file contents, and copies
    /// them from other nodes.
    ///
    /// @return how long to wait before the next call
    public Duration work() throws InterruptedException {
        try {
            boolean hasFreeSpaceDoubled = pruner.hasFreeSpaceDoubled();
            if (hasFreeSpaceDoubled) {
                redundancy.restartCounting();
            }
            if (hasFreeSpaceDoubled || parts.clock().getAsLong() - pruneAtNanos >= 0 || pruner.hasFreeSpaceHalved()) {
                prune();
            }
            return redundancy.round() ? BEHIND_PAUSE : PAUSE;
        } catch (IOException failure) {
            log.atWarn().addKeyValue("cause", Causes.message(failure)).log("could not copy or prune old file versions");
            pruneAtNanos = parts.clock().getAsLong() + PRUNE_EVERY.toNanos();
            return PAUSE;
        }
    }

    private void prune() throws IOException {
        parts.store().partialDownloads().dropOld(age);
        boolean _ = pruner.reclaimSpace(0);
        Duration rest = pruner.count() > MANY ? PRUNE_MANY_EVERY : PRUNE_EVERY;
        pruneAtNanos = parts.clock().getAsLong() + rest.toNanos() / (pruner.isOverLimit() ? 2 : 1);
    }
}
