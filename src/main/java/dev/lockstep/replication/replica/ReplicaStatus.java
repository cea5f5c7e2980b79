package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Status of one folder on this node.
///
/// @param handledIndex    the control loop has every commit up to here
/// @param placedIndex     the folder has every commit up to here
/// @param pending         undecided changes, and paths to be scanned
/// @param pendingPaths    some of these paths
/// @param waiting         some of the changes that are held back, with the reason
/// @param isFindingMore   whether directories with changes are still unread, so that `pending` is too low
/// @param toPlace         entries whose current revision is not in the folder
/// @param placedEntries   steps done since the start
/// @param unplaceable     entries that could not be placed
/// @param noRoom          files that are not committed because they do not fit on a majority
/// @param unreadable      paths that could not be read
/// @param changing        files that change faster than they can be read
/// @param unsupported     paths that are never replicated
/// @param ownersUnset     users and groups that this node could not set, for people; empty if there are none
/// @param deletionsHalted why no deletion is proposed, null if they are
/// @param missing         number of missing entries, if that is the reason; else 0
/// @param isOlder         whether the reason is a disk that is older than the index; then no change is proposed
/// @param isFirstScanDone whether the whole folder was scanned since the start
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
        @Nullable String deletionsHalted,
        long missing,
        boolean isOlder,
        boolean isFirstScanDone,
        long entries) {
    public ReplicaStatus {
        pendingPaths = List.copyOf(pendingPaths);
        waiting = List.copyOf(waiting);
        unplaceable = List.copyOf(unplaceable);
        noRoom = List.copyOf(noRoom);
        unreadable = List.copyOf(unreadable);
        changing = List.copyOf(changing);
        unsupported = List.copyOf(unsupported);
    }

    /// Whether no change waits, and no problem blocks one.
    public boolean isSettled() {
        return pending == 0 && toPlace == 0 && isFirstScanDone && deletionsHalted == null && unreadable.isEmpty();
    }
}
