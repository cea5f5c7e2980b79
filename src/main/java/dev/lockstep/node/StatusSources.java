package dev.lockstep.node;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.cluster.CatchUp;
import dev.lockstep.consensus.Consensus;
import dev.lockstep.consensus.ConsensusStatus;
import dev.lockstep.consensus.transport.PeerPort;
import dev.lockstep.model.Build;
import dev.lockstep.model.Member;
import dev.lockstep.model.RelativePath;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.replica.ReplicaStatus;
import dev.lockstep.retention.HistoryKeeper;
import dev.lockstep.state.Places;
import dev.lockstep.transfer.Transfer;
import dev.lockstep.verify.PathProblem;
import dev.lockstep.watch.FolderWatch;
import dev.lockstep.watch.WatchState;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Collects the status of a node from its parts. Any thread.
///
/// @param startedMillis since 1970
/// @param noLeases      see [LeaseRight#lack]
record StatusSources(
        NodeConfig config,
        long startedMillis,
        PeerPort port,
        Consensus consensus,
        Catalog catalog,
        CatchUp catchUp,
        FolderReplica replica,
        FolderWatch watcher,
        Transfer transfer,
        IgnoreCheck ignoreCheck,
        UndoneKeeper undone,
        HistoryKeeper historyKeeper,
        OwnChecks ownChecks,
        boolean isWitness,
        Optional<String> noLeases) {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

    NodeStatus status() {
        ConsensusStatus log = consensus.status();
        ReplicaStatus folder = replica.status()
                .orTimeout(STATUS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        WatchState watch = watcher.state();
        List<Places.Mount> places = Places.ofMachine().of(config.folder());
        boolean inSync = catchUp.isDone()
                && folder.isSettled()
                && log.hasQuorum()
                && folder.handledIndex() >= log.appliedIndex()
                && log.appliedIndex() >= log.commitIndex();
        return new NodeStatus(
                config.node().value(),
                Build.VERSION,
                Build.COMMIT.isEmpty() ? null : Build.COMMIT,
                startedMillis,
                log.role().name().toLowerCase(Locale.ROOT),
                log.leader() == null ? null : log.leader().value(),
                log.term(),
                log.commitIndex(),
                log.appliedIndex(),
                folder.placedIndex(),
                log.snapshotIndex(),
                folder.pending(),
                folder.pendingPaths().stream().map(RelativePath::toString).toList(),
                folder.isFindingMore(),
                folder.toPlace(),
                folder.placedEntries(),
                PathProblem.of(folder.unplaceable()),
                PathProblem.of(folder.noRoom()),
                PathProblem.of(folder.unreadable()),
                ignoreCheck.after(PathProblem.of(folder.unsupported())),
                folder.ownersUnset(),
                places.stream().map(OwnPlace::of).toList(),
                LoosePlace.of(places),
                noLeases.orElse(null),
                port.misfits(),
                catalog.read(view -> view.conflictCopyCount()),
                folder.entries(),
                catalog.read(view -> view.fileBytes()),
                watch.isOk() ? "ok" : "degraded",
                watch.degraded(),
                watch.directories(),
                folder.deletionsHalted(),
                folder.missing(),
                log.hasQuorum(),
                inSync,
                config.folder().toString(),
                diskBytes(FileStore::getTotalSpace),
                diskBytes(FileStore::getUsableSpace),
                historyKeeper.bytes(),
                isWitness ? HolderStatus.OF_WITNESS : HolderStatus.of(historyKeeper.holders()),
                undone.status(),
                ProcessHandle.current().pid(),
                transfer.receiving().stream().map(NodeStatus.Incoming::of).toList(),
                peers(log),
                ownChecks.state());
    }

    @FunctionalInterface
    private interface Measure {
        long of(FileStore disk) throws IOException;
    }

    private long diskBytes(Measure room) {
        try {
            return room.of(Files.getFileStore(config.folder()));
        } catch (IOException unknown) {
            return -1;
        }
    }

    private List<NodeStatus.PeerStatus> peers(ConsensusStatus log) {
        List<NodeStatus.PeerStatus> peers = new ArrayList<>();
        for (Member member : consensus.members().voters()) {
            log.peers().stream()
                    .filter(peer -> peer.node().equals(member.node()))
                    .findFirst()
                    .ifPresent(peer -> peers.add(new NodeStatus.PeerStatus(
                            member.node().value(),
                            member.address().toString(),
                            peer.matchIndex(),
                            peer.matchIndex() < 0 ? -1 : Math.max(0, log.commitIndex() - peer.matchIndex()),
                            peer.silentMillis())));
        }
        return peers;
    }
}
