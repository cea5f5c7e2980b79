package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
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

/// Crash recovery of the folder. `LastRun` classifies an unclean end: a kill if boot and mounts are the same, else a
/// power loss. A failed sync counts as a power loss, too.
///
/// - After both, [Leftovers] returns the files that were between folder and state directory, before the first scan.
/// - A kill loses no write, only events: files that were placed since the last sync point are read once more.
/// - A power loss may tear all writes since the last of the [SyncPoints], which are 5 s apart. Files changed since
///   then are read before anything is planned, and [AfterPowerLoss] lets the log win: torn and missing files are
///   placed again, and bytes that no revision has are kept in the history of their path.
///
/// Also gives [DoubtfulFiles] its turn. Owned by the control loop.
public final class Recovery implements TurnTaker {
    private static final long NANOS_MAX = 60_000_000_000L;
    private static final long LOOK_NANOS = 50_000_000L;

    private final Leftovers leftovers;
    private final Function<PowerLoss, AfterPowerLoss> repairs;
    private final StampProof proof;
    private final Scans scans;
    private final Background background;
    private final DirtySet dirty;
    /// The entries that differed when all damage was found, and have not been placed since.
    private final Set<EntryId> damaged = new HashSet<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private long endsNanos;
    private volatile boolean isRepaired = true;
    /// Null once the folder was scanned after a power loss.
    private volatile @Nullable AfterPowerLoss afterPowerLoss;

    public Recovery(
            Leftovers leftovers,
            Function<PowerLoss, AfterPowerLoss> repairs,
            StampProof proof,
            Scans scans,
            Background background,
            DirtySet dirty) {
        this.leftovers = leftovers;
        this.repairs = repairs;
        this.proof = proof;
        this.scans = scans;
        this.background = background;
        this.dirty = dirty;
    }

    /// Call this before the loop starts.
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

    /// Call this before anything is scanned.
    public void begin(long nowNanos) {
        endsNanos = nowNanos + NANOS_MAX;
        try {
            leftovers.settle(afterPowerLoss);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /// Whether all damage by a power loss was found. Any thread.
    public boolean isDone() {
        return afterPowerLoss == null;
    }

    /// Runs a task once [#isDone], which must be false now.
    public void whenDone(Runnable task) {
        var _ = done.thenRun(task);
    }

    /// Whether the damaged files are whole again, too. A program that continued a short one would make a conflict
    /// with itself. Files are no longer waited for once none has been placed for a minute. Any thread.
    public boolean isRepaired() {
        return isRepaired;
    }

    @Override
    public void step(long nowNanos) {
        leftovers.settleDisks(afterPowerLoss);
        leftovers.doubtful().step();
        if (!isRepaired && isDone()) {
            if (damaged.retainAll(dirty.entries())) {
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

    /// Marks the damaged files among the dirty ones as outdated, so that the next plan replaces them.
    ///
    /// @return false while contents are being read for that: nothing may be planned yet
    public boolean markDamaged(long nowNanos) {
        AfterPowerLoss loss = Objects.requireNonNull(afterPowerLoss);
        if (loss.readInBackground(dirty, background)) {
            return false;
        }
        loss.settle(dirty);
        // With a limit, because a file may be unreadable, or written to all the time.
        if (scans.size() == 0 || nowNanos - endsNanos > 0) {
            loss.restoreBeginnings();
            damaged.addAll(dirty.entries());
            // Files without an entry have the root instead.
            damaged.remove(EntryId.ROOT);
            endsNanos = nowNanos + NANOS_MAX;
            afterPowerLoss = null;
            proof.doubt(0, -1, Long.MAX_VALUE);
            done.complete(null);
        }
        return true;
    }
}
