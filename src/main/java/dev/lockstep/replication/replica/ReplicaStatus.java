package dev.lockstep.replication.replica;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.replica.database.DatabaseReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The status of one folder on this node.
///
/// @param handledIndex the log index up to which the control loop has received every commit
/// @param placedIndex the log index up to which every commit is in the folder
/// @param pending the number of uncommitted local changes plus the number of paths that wait to be scanned
/// @param pendingPaths some of the paths that wait to be scanned
/// @param waiting some of the local changes that are held back, each with the reason
/// @param isFindingMore whether directories with changes have not been listed yet, so that `pending` is too low
/// @param toPlace the number of entries whose current revision is not in the folder
/// @param placedEntries the number of successful write operations on the folder since the node started
/// @param unplaceable entries that could not be written to the folder
/// @param noRoom files that are not committed because a majority does not have enough free space for them
/// @param unreadable paths that could not be read
/// @param changing files that change faster than they can be read
/// @param unsupported paths that are never replicated
/// @param ownersUnset a message about the users and groups that this node could not set; empty if there are none
/// @param deletionsHalted the reason why deletions are not proposed; null if they are proposed
/// @param missing the number of missing entries, if deletions are halted because of them; otherwise 0
/// @param isOlder whether deletions are halted because a disk is older than the folder index, for example after a
///     backup was restored. In that case no change at all is proposed
/// @param isFirstScanDone whether the whole folder has been scanned since the node started
public record ReplicaStatus(
        long handledIndex,
        long placedIndex,
        int pending,
        List<RelativePath> pendingPaths,
        List<Problem> waiting,
        boolean isFindingMore,
        int toPlace,
        long placedEntries,
        List<Problem> unplaceable,
        List<Problem> noRoom,
        List<Problem> unreadable,
        List<Problem> changing,
        List<Problem> unsupported,
        String ownersUnset,
        List<Problem> droppedBits,
        @Nullable String deletionsHalted,
        ErrorCode haltCode,
        long missing,
        boolean isOlder,
        boolean isFirstScanDone,
        long entries,
        DatabaseReport databases) {
    public ReplicaStatus {
        pendingPaths = List.copyOf(pendingPaths);
        waiting = List.copyOf(waiting);
        unplaceable = List.copyOf(unplaceable);
        noRoom = List.copyOf(noRoom);
        unreadable = List.copyOf(unreadable);
        changing = List.copyOf(changing);
        unsupported = List.copyOf(unsupported);
        droppedBits = List.copyOf(droppedBits);
    }

    /// Returns whether no change is pending, and no problem is blocking a change.
    public boolean isSettled() {
        return pending == 0 && toPlace == 0 && isFirstScanDone && deletionsHalted == null && unreadable.isEmpty();
    }
}
