package dev.lockstep.history.retention;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.content.space.Room;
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

/// Maintains old contents in the background: runs the [Pruner] and the anti-entropy of [Redundancy] in turn. One
/// thread runs the rounds.
public final class HistoryKeeper {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    /// The pause while more work waits, as after a start: a long history must not take minutes.
    private static final Duration BEHIND_PAUSE = Duration.ofMillis(50);
    /// The pause while somebody waits for the count.
    private static final Duration AWAITED_PAUSE = Duration.ofMillis(250);
    /// Without commits, only other programs that fill the disk give a reason for a round.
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

    /// @param age how long ago a time of the wall clock was, in nanoseconds since 1970, whatever the clock shows now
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

    /// The disk space of this node's old contents. Any thread.
    public long bytes() {
        return pruner.bytes();
    }

    /// Any thread.
    public HistoryReach reach() {
        return pruner.reach();
    }

    /// See [Redundancy#knownErasure]. Any thread.
    public long knownErasure() {
        return redundancy.knownErasure();
    }

    /// Frees disk space by removing old contents.
    public Room.Maker roomMaker() {
        return pruner;
    }

    /// Any thread.
    public HolderCount holders() {
        return redundancy.count();
    }

    /// See [Redundancy#countWithout]. Any thread.
    public HolderCount holdersWithout(NodeId voter) {
        HolderCount count = redundancy.countWithout(voter);
        progress.wake();
        return count;
    }

    /// Like [#work]. With nothing left to do, waits for the next commit.
    public Optional<Duration> round() throws InterruptedException {
        long seenIndex = parts.catalog().appliedIndex();
        Duration pause = work();
        if (pause.equals(PAUSE) && redundancy.isIdle()) {
            boolean _ = progress.await(seenIndex + 1, REST_MAX, redundancy::isOutdated);
        }
        return Optional.of(redundancy.isOutdated() && pause.equals(PAUSE) ? AWAITED_PAUSE : pause);
    }

    /// Prunes, counts and copies.
    ///
    /// @return the pause before the next call
    public Duration work() throws InterruptedException {
        try {
            boolean isRoomBack = pruner.isRoomBack();
            if (isRoomBack) {
                redundancy.countAnew();
            }
            if (isRoomBack || parts.clock().getAsLong() - pruneAtNanos >= 0 || pruner.isRoomShrinking()) {
                prune();
            }
            return redundancy.round() ? BEHIND_PAUSE : PAUSE;
        } catch (IOException failure) {
            log.atWarn().addKeyValue("cause", failure.toString()).log("copying or pruning old contents failed");
            pruneAtNanos = parts.clock().getAsLong() + PRUNE_EVERY.toNanos();
            return PAUSE;
        }
    }

    private void prune() throws IOException {
        parts.store().partialDownloads().dropOld(age);
        boolean _ = pruner.makeRoom(0);
        Duration rest = pruner.count() > MANY ? PRUNE_MANY_EVERY : PRUNE_EVERY;
        pruneAtNanos = parts.clock().getAsLong() + rest.toNanos();
    }
}
