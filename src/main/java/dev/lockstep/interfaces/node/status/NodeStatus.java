package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SelfCheck;
import dev.lockstep.replication.transfer.Receiving;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of a node, as the API returns it.
///
/// @param commit          that the program was built from; null if unknown
/// @param startedMillis   since 1970
/// @param leader          node id; null if unknown
/// @param placedIndex     every commit up to this log index has been placed in the folder
/// @param pending         number of changes in this folder that are not committed yet
/// @param isFindingMore   whether directories with changes are still unread, so that `pending` is too low
/// @param noRoom          files that are not committed because they do not fit on a majority
/// @param changing        files that are not committed because they change faster than they can be read
/// @param ownersUnset     users and groups that should own entries but cannot be set, in one line; else empty
/// @param places          of this folder on this server
/// @param loosePlaces     those that are not replicated
/// @param noLeases        why the node cannot find out that programs have files open, and the remedy; else null
/// @param misfits         members whose version of Lockstep is incompatible with this one, a sentence for each
/// @param conflicts       number of conflict copies in the catalog
/// @param watch           `ok` or `degraded`
/// @param watchReason     reason why the watch is degraded
/// @param deletionsHalted reason why deletions are halted; null if they are proposed
/// @param waiting         some of the pending changes that are held back, with the reason
/// @param olderFolder     whether that is because the folder was restored to an older state; then all changes wait
/// @param missing         number of missing entries, if deletions are halted because of them; else 0
/// @param placedEntries   number of entries placed since the start
/// @param fileBytes       total size of all files in the catalog
/// @param diskBytes       size of the folder's file system; -1 if unknown
/// @param freeBytes       free space on the folder's file system; -1 if unknown
/// @param historyBytes    size of the history on this node
/// @param undone          changes in this folder that the node has undone
/// @param receiving       large or slow contents that this node is receiving
/// @param inSync          whether folder, folder index and catalog agree at `placedIndex` and no change is being
///     processed
/// @param catchingUp      null once the folder has the files that were committed when the node started
/// @param selfCheck       results of the checks that the node makes by itself
public record NodeStatus(
        String node,
        String version,
        @Nullable String commit,
        long startedMillis,
        String role,
        @Nullable String leader,
        long term,
        long commitIndex,
        long appliedIndex,
        long placedIndex,
        long snapshotIndex,
        int pending,
        List<String> pendingPaths,
        List<PathProblem> waiting,
        boolean isFindingMore,
        int toPlace,
        long placedEntries,
        List<PathProblem> unplaceable,
        List<PathProblem> noRoom,
        List<PathProblem> unreadable,
        List<PathProblem> changing,
        List<PathProblem> unsupported,
        String ownersUnset,
        List<OwnPlace> places,
        List<LoosePlace> loosePlaces,
        @Nullable String noLeases,
        List<String> misfits,
        long conflicts,
        long entries,
        long fileBytes,
        String watch,
        @Nullable String watchReason,
        int watchedDirectories,
        @Nullable String deletionsHalted,
        long missing,
        boolean olderFolder,
        boolean hasQuorum,
        boolean inSync,
        @Nullable CatchUpStatus catchingUp,
        String folder,
        long diskBytes,
        long freeBytes,
        long historyBytes,
        HistoryStatus history,
        HolderStatus holders,
        UndoneStatus undone,
        long pid,
        List<Incoming> receiving,
        List<PeerStatus> peers,
        SelfCheck.State selfCheck) {
    public NodeStatus {
        pendingPaths = List.copyOf(pendingPaths);
        waiting = List.copyOf(waiting);
        unplaceable = List.copyOf(unplaceable);
        noRoom = List.copyOf(noRoom);
        unreadable = List.copyOf(unreadable);
        changing = List.copyOf(changing);
        unsupported = List.copyOf(unsupported);
        places = List.copyOf(places);
        loosePlaces = List.copyOf(loosePlaces);
        receiving = List.copyOf(receiving);
        peers = List.copyOf(peers);
    }

    /// Whether a disk is nearly full: less than 1 GiB is free, or less than a twentieth of a small disk.
    public static boolean isNearlyFull(long diskBytes, long freeBytes) {
        return diskBytes > 0 && freeBytes < Math.min(1L << 30, diskBytes / 20);
    }

    /// A content that this node is receiving.
    ///
    /// @param path null if the sender did not name it
    /// @param from the sending node
    public record Incoming(
            String digest,
            @Nullable String path,
            long sizeBytes,
            long receivedBytes,
            String from,
            long bytesPerSecond) {
        public static Incoming of(Receiving one) {
            return new Incoming(
                    one.content().digest().toString(),
                    one.path().map(RelativePath::toString).orElse(null),
                    one.content().sizeBytes(),
                    one.receivedBytes(),
                    one.source().value(),
                    one.bytesPerSecond());
        }
    }

    /// Another member, as this node sees it. Only the leader knows the numbers; on other nodes they are -1.
    ///
    /// @param matchIndex   highest log index that the member is known to have
    /// @param lag          number of commits that it lacks
    /// @param silentMillis time since its last answer to the leader
    public record PeerStatus(String node, String address, long matchIndex, long lag, long silentMillis) {}
}
