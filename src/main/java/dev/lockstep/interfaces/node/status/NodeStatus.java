package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SelfCheck;
import dev.lockstep.replication.replica.database.DatabaseReport;
import dev.lockstep.replication.transfer.Receiving;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The state of a node, as the API returns it.
///
/// @param commit the Git commit that the program was built from; null if unknown
/// @param startedMillis when the node started, in milliseconds since 1970
/// @param leader the node id of the leader; null if unknown
/// @param placedIndex the log index up to which every commit has been written to the folder
/// @param pending the number of changes in this folder that are not committed yet
/// @param isFindingMore whether changed directories still have to be scanned, so that `pending` is too low
/// @param noRoom the files that are not committed because fewer than a majority of the nodes have enough free
///     space for them
/// @param changing the files that are not committed because they change faster than they can be read
/// @param ownersUnset one line with the users and groups that this node cannot set as owners; empty if there are
///     none
/// @param droppedBits up to 20 directories whose setgid or sticky bit differs from the replicated mode
/// @param places the directories on this server that were added to the folder with `lockstep place`
/// @param loosePlaces the directories in `places` that are not being replicated
/// @param noLeases why the node cannot detect open files, and the remedy; null if it can detect them
/// @param misfits one sentence for each member whose version of Lockstep is incompatible with this node's version
/// @param otherClusters the addresses of the machines that `lockstep up --with` lists and that have the shared
///     secret, but belong to another cluster
/// @param pod null unless the node runs in a pod of the Helm chart
/// @param conflicts the number of conflict copies in the catalog
/// @param watch the state of the file watch: `ok` or `degraded`
/// @param watchReason the reason why the file watch is degraded
/// @param watchCode the error code of `watchReason`; null if there is no reason
/// @param deletionsHalted the reason why deletions are halted; null if deletions are proposed normally
/// @param haltCode the error code of `deletionsHalted`; null like `watchCode`
/// @param waiting some of the pending changes that are held back, each with the reason
/// @param olderFolder whether deletions are halted because the folder was restored to an older state; in that
///     case all local changes are held back
/// @param missing the number of entries that are missing from the folder, if the node has halted deletions for
///     that reason; otherwise 0
/// @param placedEntries the number of entries that were written to the folder since the node started
/// @param fileBytes the total size of all files in the catalog
/// @param diskBytes the size of the folder's file system; -1 if unknown
/// @param freeBytes the free space on the folder's file system; -1 if unknown
/// @param historyBytes the size of the history on this node
/// @param undone the local changes that this node has reverted
/// @param receiving the large or slow file transfers that this node is receiving
/// @param inSync whether the folder, the folder index and the catalog agree at `placedIndex`, and no change is
///     being processed
/// @param catchingUp the progress of catching up; null once the folder contains the files that were committed
///     when the node started
/// @param selfCheck the results of the node's periodic self-check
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
        List<PathProblem> droppedBits,
        List<OwnPlace> places,
        List<LoosePlace> loosePlaces,
        @Nullable String noLeases,
        List<String> misfits,
        List<String> otherClusters,
        @Nullable PodStatus pod,
        long conflicts,
        long entries,
        long fileBytes,
        String watch,
        @Nullable String watchReason,
        @Nullable String watchCode,
        int watchedDirectories,
        @Nullable String deletionsHalted,
        @Nullable String haltCode,
        long missing,
        boolean olderFolder,
        boolean hasQuorum,
        boolean inSync,
        @Nullable CatchUpStatus catchingUp,
        String folder,
        long diskBytes,
        long freeBytes,
        DiskStatus disks,
        long historyBytes,
        HistoryStatus history,
        HolderStatus holders,
        UndoneStatus undone,
        long pid,
        List<Incoming> receiving,
        List<PeerStatus> peers,
        SelfCheck.State selfCheck,
        Databases databases) {
    public NodeStatus {
        pendingPaths = List.copyOf(pendingPaths);
        waiting = List.copyOf(waiting);
        unplaceable = List.copyOf(unplaceable);
        noRoom = List.copyOf(noRoom);
        unreadable = List.copyOf(unreadable);
        changing = List.copyOf(changing);
        unsupported = List.copyOf(unsupported);
        droppedBits = List.copyOf(droppedBits);
        places = List.copyOf(places);
        loosePlaces = List.copyOf(loosePlaces);
        receiving = List.copyOf(receiving);
        peers = List.copyOf(peers);
    }

    /// Returns whether a disk is nearly full. The threshold for its free space is 1 GiB or a sixteenth of its size,
    /// whichever is smaller. With less, a small disk takes no further large file.
    public static boolean isNearlyFull(long diskBytes, long freeBytes) {
        return diskBytes > 0 && freeBytes < Math.min(1L << 30, diskBytes / 16);
    }

    /// See [DatabaseReport].
    public record Databases(
            List<String> contested,
            List<PathProblem> uncopied,
            List<PathProblem> warnings,
            List<String> copies,
            long lagMillis) {
        /// A node of 1.2 sends neither `uncopied` nor `copies`.
        public Databases {
            uncopied = Objects.requireNonNullElse(uncopied, List.of());
            copies = Objects.requireNonNullElse(copies, List.of());
        }

        public static Databases of(DatabaseReport report) {
            return new Databases(
                    report.contested().stream().map(RelativePath::toString).toList(),
                    PathProblem.of(report.uncopied()),
                    PathProblem.of(report.warnings()),
                    report.copies().stream().map(RelativePath::toString).toList(),
                    report.lag().toMillis());
        }
    }

    /// A file that this node is receiving.
    ///
    /// @param path null if the sender did not provide it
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

    /// Another member, as this node sees it. Only the leader knows `matchIndex`, `lag` and `silentMillis`. Other
    /// nodes report -1 for these fields.
    ///
    /// @param matchIndex the highest log index that the member is known to have
    /// @param lag the number of commits that the member is missing
    /// @param silentMillis the time since the member last responded to the leader
    public record PeerStatus(String node, String address, long matchIndex, long lag, long silentMillis) {}
}
