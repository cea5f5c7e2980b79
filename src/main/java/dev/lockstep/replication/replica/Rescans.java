package dev.lockstep.replication.replica;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.Differences;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import java.time.Duration;

/// Schedules the two kinds of full comparison. The disk is compared with the folder index periodically, to find
/// changes that had no event. The folder index is compared with the catalog whenever the folder may have missed
/// commits. Only the control loop uses this class.
final class Rescans implements TurnTaker {
    private static final long CONFIRM_AFTER_NANOS = 2_000_000_000;
    /// The pause after a full scan, as a multiple of the duration of that scan.
    private static final int REST = 50;
    private static final int DELAY_MAX = 10;

    /// A node that keeps up with bulk work has little pending at any moment. It therefore also counts as busy while
    /// it sees `BUSY_CHANGES` changes within `BUSY_NANOS`.
    private static final int BUSY_CHANGES = BulkWork.CHANGES_MIN / 8;

    private static final long BUSY_NANOS = 2_000_000_000;

    private final FolderTrees trees;
    private final Scans scans;
    private final Backlog backlog;
    private final Recovery recovery;
    private final Background background;
    private final long everyNanos;
    /// The time of the next full scan; 0 while a full scan is in progress.
    private long nextNanos;
    /// Until this time, the next full scan waits for the end of bulk work.
    private long latestNanos;
    /// The changes are counted from this time, at which the total was `countedChanges`.
    private long countedNanos;

    private long countedChanges;
    private boolean wereManyChanges;

    private long begunNanos;
    private boolean isFirstDone;
    private boolean wasHalted;
    /// The extended attributes that the cluster replicated when the last full scan began.
    private AttributeSelection scanned = AttributeSelection.NONE;

    Rescans(FolderTrees trees, Scans scans, Recovery recovery, Background background, Duration every) {
        this.trees = trees;
        this.scans = scans;
        this.backlog = trees.backlog();
        this.recovery = recovery;
        this.background = background;
        this.everyNanos = every.toNanos();
    }

    /// Starts the first full scan and the first comparison with the catalog after the node has started.
    void begin(long nowNanos) {
        begunNanos = nowNanos;
        countedNanos = nowNanos;
        scanned = trees.disk().owners().xattrs().selection();
        backlog.handled(trees.catalog().appliedIndex());
        if (recovery.isDone()) {
            findDifferences();
            scans.folder();
        } else {
            // After a power loss, compare the index with the catalog before scanning. The comparison also
            // finds files that were replaced by other files, and marks them as missing. The scan needs those
            // marks.
            continueComparison(new Differences(trees.catalog(), trees.index(), true), scans::folder);
            // Recovery may replace a directory's index record. A scan cannot find the files that are indexed
            // under the old record, so compare the index with the catalog again to find them.
            recovery.whenDone(this::compareWithCatalog);
        }
    }

    void compareWithCatalog() {
        backlog.expectComparison();
        findDifferences();
    }

    /// Starts a comparison of the folder index with the catalog. The backlog must already expect this comparison,
    /// see [Backlog#expectComparison].
    void findDifferences() {
        continueComparison(new Differences(trees.catalog(), trees.index(), false), () -> {});
    }

    /// Finds the next batch of differences on a worker thread. The worker starts only after the control loop has
    /// processed the previous batch.
    private void continueComparison(Differences differences, Runnable ended) {
        background.run(differences::next, page -> {
            page.shadowed().stream()
                    // After a power loss, the index may list two files under the same name, because one file had
                    // replaced the other.
                    .filter(record -> !trees.observation().isDiffering(record.inode()))
                    .filter(record -> !record.equals(trees.index().at(record.diskName())))
                    .forEach(
                            differences.isAfterPowerLoss()
                                    ? record -> trees.observation().miss(record.inode())
                                    : this::restoreName);
            backlog.found(page.in(trees.agreed()::orderedKey));
            if (page.isLast()) {
                ended.run();
            } else {
                continueComparison(differences, ended);
            }
        });
    }

    /// A scan finds index records by name, so it would never notice that this directory is missing.
    private void restoreName(IndexRecord record) {
        RelativePath path = trees.index().path(record);
        if (path != null
                && record.equals(trees.index().record(record.inode()))
                && trees.index().at(record.diskName()) == null) {
            trees.index().put(record);
            scans.now(path);
        }
    }

    /// Returns whether the first full scan has finished, and no comparison with the catalog is in progress.
    boolean isFirstDone() {
        return isFirstDone && backlog.isComplete();
    }

    @Override
    public void step(long nowNanos) {
        confirmHalt(nowNanos);
        if (backlog.takeComparisonDue()) {
            findDifferences();
        }
        // When the cluster begins to replicate extended attributes, a scan finds those that the files already have.
        // The scan skips new files that were read earlier, so it waits until they are committed.
        boolean isWanted = scanned != trees.disk().owners().xattrs().selection()
                && backlog.outgoing().toPropose() == 0;
        countChanges(nowNanos);
        long dueNanos = isBusy() ? latestNanos : nextNanos;

        if (nextNanos != 0 && (nowNanos - dueNanos > 0 || isWanted)) {
            nextNanos = 0;
            scanned = trees.disk().owners().xattrs().selection();
            begunNanos = nowNanos;
            boolean _ = trees.disk().rules().read();
            scans.folder();
        } else if (!scans.isWalking() && backlog.isComplete()) {
            isFirstDone = true;
            if (nextNanos == 0) {
                trees.disk().owners().unset().wereCompared();
                long pauseNanos = Math.clamp(REST * (nowNanos - begunNanos), everyNanos, DELAY_MAX * everyNanos);
                nextNanos = nowNanos + pauseNanos;
                latestNanos = nowNanos + Math.min(pauseNanos + everyNanos, DELAY_MAX * everyNanos);
            }
        }
    }

    private void countChanges(long nowNanos) {
        long changes = trees.observation().changes() + backlog.committedChanges();
        boolean areMany = changes - countedChanges >= BUSY_CHANGES;
        if (areMany || nowNanos - countedNanos >= BUSY_NANOS) {
            wereManyChanges = areMany;
            countedChanges = changes;
            countedNanos = nowNanos;
        }
    }

    /// Beside bulk work a full scan takes many times as long, and replaced files cannot be proposed until it ends.
    private boolean isBusy() {
        return scans.size() + trees.observation().items() >= BulkWork.CHANGES_MIN
                || (wereManyChanges && trees.index().entries() >= BulkWork.CHANGES_MIN);
    }

    @Override
    public long restNanos(long nowNanos) {
        return backlog.isComparisonDue() ? 0 : NEVER;
    }

    /// Returns whether the whole folder has been scanned since the node started.
    boolean isFirstScanDone() {
        return isFirstDone;
    }

    /// Schedules another scan 2 s after deletions were halted. The files may have seemed missing only because
    /// they were being moved during the previous scan.
    private void confirmHalt(long nowNanos) {
        boolean isHalted = trees.disk().guard().haltReason() != null;
        if (isHalted && !wasHalted) {
            nextNanos = nowNanos + CONFIRM_AFTER_NANOS;
            latestNanos = nextNanos;
        }
        backlog.requestPlanIf(wasHalted && !isHalted);
        wasHalted = isHalted;
    }
}
