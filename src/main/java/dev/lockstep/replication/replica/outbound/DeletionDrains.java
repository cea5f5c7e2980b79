package dev.lockstep.replication.replica.outbound;

import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Tells which missing files have a certain place in the order of changes. A scan can find a file missing before the
/// events of earlier changes have been read. A deletion is therefore *confirmed* only by a flush of the inotify queue
/// (a *drain*) that began after the scan. Only the control loop uses this class.
final class DeletionDrains {
    private final Observation observation;
    private final CloseOrder order;

    /// The drain that follows the scans up to [Observation#changes] `drainedChanges`.
    private long drain;

    private long drainedChanges = -1;

    /// The entries that were missing when that drain began.
    private Set<Inode> covered = Set.of();

    DeletionDrains(Observation observation, CloseOrder order) {
        this.observation = observation;
        this.order = order;
    }

    /// Returns those of the missing entries that the last drain has confirmed, and begins the next drain if the scan
    /// has found more since.
    List<IndexRecord> confirm(List<IndexRecord> missing) {
        if (!order.isDrained(drain)) {
            return List.of();
        }
        List<IndexRecord> confirmed =
                missing.stream().filter(one -> covered.contains(one.inode())).toList();
        if (drainedChanges != observation.changes()) {
            drainedChanges = observation.changes();
            covered = missing.stream().map(IndexRecord::inode).collect(Collectors.toSet());
            drain = order.drainSoon();
        }
        return confirmed;
    }

    /// Returns whether everything that the scan has found so far is confirmed.
    boolean areAllConfirmed() {
        return drainedChanges == observation.changes() && order.isDrained(drain);
    }

    /// Call this when the missing entries are gone or are left to plans. They may return and be deleted again.
    void forget() {
        covered = Set.of();
    }
}
