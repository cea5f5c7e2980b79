package dev.lockstep.replica;

import dev.lockstep.owners.Owners;
import dev.lockstep.scan.DeletionGuard;
import dev.lockstep.scan.Observation;
import dev.lockstep.scan.Scans;

/// Collects the status of a folder from the owners of its state. For the control loop.
record StatusReader(
        FolderReplica.Parts parts,
        Observation observation,
        Owners owners,
        DeletionGuard guard,
        Scanning scanning,
        Rescans rescans,
        Steps steps) {
    private static final int PENDING_SHOWN = 20;
    private static final int PROBLEMS_SHOWN = 100;

    ReplicaStatus read() {
        // Update the reason of a halt: the folder may have been unmounted, or mounted again, since the scan.
        boolean _ = guard.mayDelete();
        parts.root().disks().keepOnly(path -> observation.recordedAt(path) != null);
        Backlog backlog = scanning.backlog();
        Scans scans = scanning.scans();
        return new ReplicaStatus(
                backlog.handledIndex(),
                backlog.placedIndex(),
                scanning.hints().size() + scanning.proposals().pending() + scans.size() + backlog.toPropose(),
                scans.some(PENDING_SHOWN),
                scans.isFindingMore(),
                backlog.toPlace(),
                steps.done(),
                steps.unplaceable(PROBLEMS_SHOWN),
                scanning.proposals().copies().lackingRoom(PROBLEMS_SHOWN),
                scans.unreadable().some(PROBLEMS_SHOWN),
                scans.unsupported().some(PROBLEMS_SHOWN),
                owners.unset(),
                guard.haltReason(),
                guard.missing(),
                rescans.isFirstDone(),
                parts.index().entries());
    }
}
