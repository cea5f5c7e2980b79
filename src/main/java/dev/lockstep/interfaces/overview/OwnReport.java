package dev.lockstep.interfaces.overview;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.OwnPlace;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Builds the status report that this node sends to the other members.
final class OwnReport {
    /// The fields that identify the program version and are the same in every report.
    static final Wire.NodeReport BUILD = Wire.NodeReport.newBuilder()
            .setVersion(Build.VERSION)
            .setCommit(Build.COMMIT)
            .setReadsFormat(CommandCodec.FORMAT)
            .build();

    private static final int EXAMPLES_MAX = 10;

    private OwnReport() {}

    static Wire.NodeReport of(NodeStatus status, List<String> failingHooks) {
        // If no write is pending, the list `unplaceable` has only directories that could not be deleted
        // because they contain ignored files. These directories need no attention.
        List<PathProblem> refused = status.toPlace() == 0 ? List.of() : status.unplaceable();
        Wire.NodeReport.Builder report = BUILD.toBuilder()
                .setStartedMillis(status.startedMillis())
                .setRole(status.role())
                .setLeader(Objects.requireNonNullElse(status.leader(), ""))
                .setHasQuorum(status.hasQuorum())
                .setCommittedIndex(status.commitIndex())
                .setAppliedIndex(status.appliedIndex())
                .setPlacedIndex(status.placedIndex())
                .setPlacedEntries(status.placedEntries())
                .setPending(status.pending())
                .setIsFindingMore(status.isFindingMore())
                .setToPlace(status.toPlace())
                .setEntries(status.entries())
                .setDiskBytes(status.diskBytes())
                .setFreeBytes(status.freeBytes())
                .setHistoryBytes(status.historyBytes())
                .setWatchProblem(Objects.requireNonNullElse(status.watchReason(), ""))
                .setWatchedDirectories(status.watchedDirectories())
                .setUnsupported(status.unsupported().size())
                .setRefused(Math.min(status.toPlace(), refused.size()))
                .setRefusal(refused.isEmpty() ? "" : refused.getFirst().reason())
                .setFolderDisk(status.disks().folderDisk())
                .setStateDisk(status.disks().stateDisk())
                .setStateFreeBytes(status.disks().stateFreeBytes())
                .setIsReserveShort(status.disks().isReserveShort())
                .setIsLogPaused(status.disks().isLogPaused())
                .setIsDiskFull(status.disks().isLogPaused()
                        || refused.stream().anyMatch(problem -> ErrorCode.parse(problem.code()) == ErrorCode.NO_SPACE))
                .setDeletionsHalted(Objects.requireNonNullElse(status.deletionsHalted(), ""))
                .setLoosePlaces(status.loosePlaces().size())
                .setFewHolders(status.holders().tooFew())
                .setAreFewHoldersLasting(status.holders().isLasting())
                .setIsCountingHolders(status.holders().isCounting())
                .setNoHolders(status.holders().none())
                .setIsFolderOlder(status.olderFolder())
                .setNoRoom(status.noRoom().size())
                .setNoRoomReason(
                        status.noRoom().isEmpty()
                                ? ""
                                : status.noRoom().getFirst().reason())
                .setChanging(status.changing().size())
                .setHaltCode(Objects.toString(status.haltCode(), ""))
                .setWatchCode(Objects.toString(status.watchCode(), ""))
                .setReach(reach(status))
                .setMissing(status.missing())
                .setFolder(status.folder())
                .setIsUnsettled(!status.inSync() || status.databases().lagMillis() > 0)
                .addAllOtherClusters(status.otherClusters())
                .addAllFailingHooks(failingHooks);
        Optional.ofNullable(status.pod())
                .ifPresent(pod ->
                        report.setPod(pod.name()).setStaleMount(Objects.requireNonNullElse(pod.staleMount(), "")));
        Optional.ofNullable(status.catchingUp()).map(OwnReport::encode).ifPresent(report::setCatchingUp);
        addLists(report, status);
        addConditions(report, status);
        return report.build();
    }

    private static void addConditions(Wire.NodeReport.Builder report, NodeStatus status) {
        UndoneStatus undone = status.undone();
        List<PathProblem> open = status.unplaceable().stream()
                .filter(problem -> ErrorCode.parse(problem.code()) == ErrorCode.FILE_OPEN)
                .toList();
        Map<FindingCode, String> conditions = new EnumMap<>(FindingCode.class);
        conditions.put(
                FindingCode.DATABASE_CONTESTED, examples(status.databases().contested()));
        conditions.put(
                FindingCode.DATABASE_NOT_COPIED,
                examples(lines(status.databases().uncopied())));
        conditions.put(
                FindingCode.DATABASE_CONFLICT, examples(status.databases().copies()));
        conditions.put(
                FindingCode.DATABASE_UNPROTECTED,
                examples(lines(status.databases().warnings())));
        conditions.put(
                FindingCode.UNWRITABLE,
                examples(open.stream().map(PathProblem::path).toList()));
        conditions.put(FindingCode.BITS_DROPPED, examples(lines(status.droppedBits())));
        conditions.put(FindingCode.UNREADABLE, examples(lines(status.unreadable())));
        conditions.put(FindingCode.FOLDER_DAMAGED, examples(status.selfCheck().differences()));
        conditions.put(FindingCode.OWNERS_NOT_SET, status.ownersUnset());
        conditions.put(FindingCode.NO_LEASES, Objects.toString(status.noLeases(), ""));
        conditions.put(FindingCode.CHANGES_REVERTED, undone.changes() > 0 ? undone.changesText() : "");
        conditions.put(FindingCode.REVERTED_COPIES_LARGE, undone.isLarge() ? undone.copiesText() : "");
        conditions.forEach((code, text) -> {
            if (!text.isEmpty()) {
                report.putConditions(code.text(), text);
            }
        });
    }

    private static List<String> lines(List<PathProblem> problems) {
        return problems.stream().map(one -> one.path() + ": " + one.reason()).toList();
    }

    private static String examples(List<String> all) {
        int more = all.size() - EXAMPLES_MAX;
        return String.join(". ", more > 0 ? all.subList(0, EXAMPLES_MAX) : all) + (more > 0 ? " (and more)" : "");
    }

    private static void addLists(Wire.NodeReport.Builder report, NodeStatus status) {
        for (OwnPlace place : status.places()) {
            report.addPlaces(Wire.NodeReport.Place.newBuilder()
                    .setDirectory(place.directory())
                    .setName(place.name()));
        }
        for (NodeStatus.Incoming one : status.receiving()) {
            report.addIncoming(Wire.NodeReport.Incoming.newBuilder()
                    .setDigest(Messages.share(Digest.parse(one.digest()).bytes()))
                    .setPath(Objects.requireNonNullElse(one.path(), ""))
                    .setSizeBytes(one.sizeBytes())
                    .setReceivedBytes(one.receivedBytes())
                    .setSource(one.from())
                    .setBytesPerSecond(one.bytesPerSecond()));
        }
        for (NodeStatus.PeerStatus peer : status.peers()) {
            if (peer.silentMillis() >= 0) {
                report.addSilences(Wire.NodeReport.Silence.newBuilder()
                        .setNode(peer.node())
                        .setMillis(peer.silentMillis()));
            }
        }
    }

    private static Wire.NodeReport.Reach reach(NodeStatus status) {
        return Wire.NodeReport.Reach.newBuilder()
                .setCompleteSince(status.history().completeSince())
                .setDeletedSince(status.history().deletedSince())
                .setGoneVersions(status.holders().goneVersions())
                .setGoneUntil(status.holders().goneUntil())
                .setPrunedEarlyBy(Objects.requireNonNullElse(status.history().prunedEarlyBy(), ""))
                .build();
    }

    private static Wire.NodeReport.CatchingUp encode(CatchUpStatus progress) {
        return Wire.NodeReport.CatchingUp.newBuilder()
                .setFiles(progress.files())
                .setFilesTotal(progress.filesTotal())
                .setBytes(progress.bytes())
                .setBytesTotal(progress.bytesTotal())
                .setSecondsLeft(Objects.requireNonNullElse(progress.secondsLeft(), -1L))
                .build();
    }
}
