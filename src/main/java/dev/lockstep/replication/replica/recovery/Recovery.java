package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.StampProof;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Coordinates the crash recovery of the folder. `LastRun` classifies an unclean shutdown as a killed process if
/// the machine was not rebooted and the mounts are unchanged, and as a power loss otherwise. A failed sync to
/// disk is also treated as a power loss.
///
/// - In both cases, [Leftovers] first recovers the files that were being moved between the folder and the state
///   directory. This happens before the first scan.
/// - A kill loses no writes, only inotify events. The files that were written since the last checkpoint (sync
///   point) are therefore read once more, in case a program wrote to them at that time.
/// - A power loss may damage any write since the last checkpoint ([SyncPoints] makes one every 5 s). The files
///   that have changed since then are read before reconciliation runs, and [AfterPowerLoss] restores the
///   committed state. Incomplete and missing files are written again, and content that matches no revision is
///   kept in the history of its path.
///
/// This class also runs `DoubtfulFiles` in each iteration of the control loop. Only the control loop uses this
/// class, unless a method says otherwise.
public final class Recovery implements TurnTaker {
    private static final long NANOS_MAX = 60_000_000_000L;
    private static final long LOOK_NANOS = 50_000_000L;

    private final Leftovers leftovers;
    private final Function<PowerLoss, AfterPowerLoss> repairs;
    private final StampProof proof;
    private final Scans scans;
    private final Background background;
    private final Backlog backlog;
    /// The entries that still have to be restored after a power loss.
    private final Set<EntryId> damaged = new HashSet<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private long endsNanos;
    private volatile boolean isRepaired = true;
    /// The repair that is in progress. Null if there was no power loss, or once all damage has been found.
    private volatile @Nullable AfterPowerLoss afterPowerLoss;

    public Recovery(
            Leftovers leftovers,
            Function<PowerLoss, AfterPowerLoss> repairs,
            StampProof proof,
            Scans scans,
            Background background,
            Backlog backlog) {
        this.leftovers = leftovers;
        this.repairs = repairs;
        this.proof = proof;
        this.scans = scans;
        this.background = background;
        this.backlog = backlog;
    }

    /// Chooses the kind of recovery according to how the previous run ended. Call this before the control loop
    /// starts.
    public void after(PreviousRun before) {
        if (before.wasKilled()) {
            proof.doubtPlacedSince(before.syncedNanos());
        }
        before.powerLoss().ifPresent(this::after);
    }

    private void after(PowerLoss loss) {
        proof.doubt(loss.sinceNanos(), loss.beforeNanos(), loss.syncedIndex());
        afterPowerLoss = repairs.apply(loss);
        isRepaired = false;
    }

    /// Cleans up the staged files of the previous run. Call this before anything is scanned.
    public void begin(long nowNanos) {
        endsNanos = nowNanos + NANOS_MAX;
        try {
            leftovers.settle(afterPowerLoss);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /// Returns whether all damage from a power loss has been found. True if there was no power loss. Thread-safe.
    public boolean isDone() {
        return afterPowerLoss == null;
    }

    /// Returns whether a worker is examining files that a power loss may have damaged.
    public boolean isExamining() {
        AfterPowerLoss loss = afterPowerLoss;
        return loss != null && loss.isReading();
    }

    /// Runs a task when [#isDone] becomes true. Call this only while [#isDone] is false.
    public void whenDone(Runnable task) {
        var _ = done.thenRun(task);
    }

    /// Returns whether the files that a power loss has damaged are restored. Programs should wait for this,
    /// because appending to a file that is still truncated creates a conflict with the program's own earlier
    /// writes. The wait also ends if no damaged file has been restored for a minute. Thread-safe.
    public boolean isRepaired() {
        return isRepaired;
    }

    @Override
    public void step(long nowNanos) {
        leftovers.settleDisks(afterPowerLoss);
        leftovers.doubtful().step();
        if (!isRepaired && isDone()) {
            if (damaged.retainAll(backlog.incoming().window())) {
                endsNanos = nowNanos + NANOS_MAX;
            } else if (nowNanos - endsNanos >= 0) {
                damaged.clear();
            }
            isRepaired = damaged.isEmpty();
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        long restNanos = leftovers.doubtful().restNanos();
        return isRepaired || !isDone() ? restNanos : Math.min(restNanos, LOOK_NANOS);
    }

    /// Marks the files that a power loss has damaged as outdated, so that reconciliation replaces them.
    ///
    /// @param isScanned false if more files will be read once the scanned ones have left the memory
    /// @return false while files are still being examined. Reconciliation must not run during that time
    public boolean markDamaged(boolean isScanned, long nowNanos) {
        AfterPowerLoss loss = Objects.requireNonNull(afterPowerLoss);
        if (loss.readInBackground(backlog, background)) {
            return false;
        }
        loss.settle(backlog);
        if (!isScanned) {
            loss.endBatch();
            endsNanos = nowNanos + NANOS_MAX;
            return true;
        }
        // Finish when the scan is done, or after a timeout. The timeout is needed because a file may be
        // unreadable or may never stop changing.
        if (scans.size() == 0 || nowNanos - endsNanos > 0) {
            loss.restoreBeginnings();
            loss.end();
            damaged.addAll(backlog.incoming().window());
            // A file without a catalog entry uses the id of the root directory as a placeholder.
            damaged.remove(EntryId.ROOT);
            endsNanos = nowNanos + NANOS_MAX;
            afterPowerLoss = null;
            proof.doubt(0, -1, Long.MAX_VALUE);
            done.complete(null);
        }
        return true;
    }
}
