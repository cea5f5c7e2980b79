package dev.lockstep.replica;

import dev.lockstep.reconcile.Reconciler.DirtySet;
import dev.lockstep.scan.Background;
import dev.lockstep.scan.Scans;
import dev.lockstep.scan.StampProof;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Repairs the damage that the last run left behind: files between folder and state directory, and after a power
/// loss files that lost their bytes. Also gives [DoubtfulFiles] its turn. Owned by the control loop.
final class Recovery implements TurnTaker {
    private static final long NANOS_MAX = 60_000_000_000L;

    private final Leftovers leftovers;
    private final Function<PowerLoss, AfterPowerLoss> repairs;
    private final StampProof proof;
    private final Scans scans;
    private final Background background;
    private long endsNanos;
    /// Null once the folder was scanned after a power loss.
    private volatile @Nullable AfterPowerLoss afterPowerLoss;

    Recovery(
            Leftovers leftovers,
            Function<PowerLoss, AfterPowerLoss> repairs,
            StampProof proof,
            Scans scans,
            Background background) {
        this.leftovers = leftovers;
        this.repairs = repairs;
        this.proof = proof;
        this.scans = scans;
        this.background = background;
    }

    /// Call this before the loop starts.
    void after(PreviousRun before) {
        if (before.wasKilled()) {
            proof.doubtPlacedSince(before.syncedNanos());
        }
        before.powerLoss().ifPresent(this::after);
    }

    private void after(PowerLoss loss) {
        proof.doubt(loss.sinceNanos(), loss.beforeNanos());
        afterPowerLoss = repairs.apply(loss);
    }

    /// Call this before anything is scanned.
    void begin(long nowNanos) {
        endsNanos = nowNanos + NANOS_MAX;
        try {
            leftovers.settle(afterPowerLoss);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /// Whether all damage by a power loss was found. Any thread.
    boolean isDone() {
        return afterPowerLoss == null;
    }

    @Override
    public void step(long nowNanos) {
        leftovers.settleDisks(afterPowerLoss);
        leftovers.doubtful().step();
    }

    @Override
    public long restNanos(long nowNanos) {
        return leftovers.doubtful().restNanos();
    }

    /// Marks the damaged files among the dirty ones as outdated, so that the next plan replaces them.
    ///
    /// @return false while contents are being read for that: nothing may be planned yet
    boolean markDamaged(DirtySet dirty, long nowNanos) {
        AfterPowerLoss loss = Objects.requireNonNull(afterPowerLoss);
        if (loss.isReading(dirty, background)) {
            return false;
        }
        loss.settle(dirty);
        // With a limit, because a file may be unreadable, or written to all the time.
        if (scans.size() == 0 || nowNanos - endsNanos > 0) {
            loss.restoreBeginnings();
            afterPowerLoss = null;
            proof.doubt(0, -1);
        }
        return true;
    }
}
