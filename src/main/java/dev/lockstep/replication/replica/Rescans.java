package dev.lockstep.replication.replica;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.Differences;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import java.time.Duration;

/// Decides when everything is compared: the disk with the index at intervals, for changes without an event, and the
/// index with the catalog when commits may be missing. Owned by the control loop.
final class Rescans implements TurnTaker {
    private static final long CONFIRM_AFTER_NANOS = 2_000_000_000;
    /// The pause after a scan of the whole folder, as a multiple of its duration.
    private static final int REST = 50;
    private static final int DELAY_MAX = 10;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final Scans scans;
    private final DeletionGuard guard;
    private final FolderRules rules;
    private final Owners owners;
    private final Backlog backlog;
    private final AgreedPaths agreed;
    private final Recovery recovery;
    private final Background background;
    private final long everyNanos;
    /// 0 while a scan is under way.
    private long nextNanos;
    private long begunNanos;
    private boolean isFirstDone;
    private boolean wasHalted;

    Rescans(FolderTrees trees, Scans scans, Recovery recovery, Background background, Duration every) {
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.observation = trees.observation();
        this.scans = scans;
        this.guard = trees.disk().guard();
        this.rules = trees.disk().rules();
        this.owners = trees.disk().owners();
        this.backlog = trees.backlog();
        this.agreed = trees.agreed();
        this.recovery = recovery;
        this.background = background;
        this.everyNanos = every.toNanos();
    }

    /// Compares everything for the first time.
    void begin(long nowNanos) {
        begunNanos = nowNanos;
        backlog.handled(catalog.appliedIndex());
        if (recovery.isDone()) {
            findDifferences();
            scans.folder();
        } else {
            // The scan has to know which files count as missing.
            continueComparison(new Differences(catalog, index, true), scans::folder);
            // The recovery may give a directory a new record. The records below the old one are in no listing then.
            recovery.whenDone(this::compareWithCatalog);
        }
    }

    void compareWithCatalog() {
        backlog.expectComparison();
        findDifferences();
    }

    /// Begins a comparison that the backlog expects already.
    void findDifferences() {
        continueComparison(new Differences(catalog, index, false), () -> {});
    }

    /// A worker finds the next page only after the control loop has taken the last one.
    private void continueComparison(Differences differences, Runnable ended) {
        background.run(differences::next, page -> {
            page.shadowed().stream()
                    // After the loss there may be records of two files that had the same name one after the other.
                    .filter(record -> !observation.isDiffering(record.inode()))
                    .filter(record -> !record.equals(index.at(record.diskName())))
                    .forEach(record -> observation.miss(record.inode()));
            backlog.found(page.in(agreed::orderedKey));
            if (page.isLast()) {
                ended.run();
            } else {
                continueComparison(differences, ended);
            }
        });
    }

    /// Whether everything was compared since the start.
    boolean isFirstDone() {
        return isFirstDone && backlog.isComplete();
    }

    @Override
    public void step(long nowNanos) {
        confirmHalt(nowNanos);
        if (backlog.takeComparisonDue()) {
            findDifferences();
        }
        if (nextNanos != 0 && nowNanos - nextNanos > 0) {
            nextNanos = 0;
            begunNanos = nowNanos;
            boolean _ = rules.read();
            scans.folder();
        } else if (!scans.isWalking() && backlog.isComplete()) {
            isFirstDone = true;
            if (nextNanos == 0) {
                owners.wereCompared();
                nextNanos = nowNanos + Math.clamp(REST * (nowNanos - begunNanos), everyNanos, DELAY_MAX * everyNanos);
            }
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return backlog.isComparisonDue() ? 0 : NEVER;
    }

    /// Whether the whole folder was scanned since the start.
    boolean isFirstScanDone() {
        return isFirstDone;
    }

    /// Files may have been moved during the scan that missed them: a halt is confirmed by another scan.
    private void confirmHalt(long nowNanos) {
        boolean isHalted = guard.haltReason() != null;
        if (isHalted && !wasHalted) {
            nextNanos = nowNanos + CONFIRM_AFTER_NANOS;
        }
        backlog.planIf(wasHalted && !isHalted);
        wasHalted = isHalted;
    }
}
