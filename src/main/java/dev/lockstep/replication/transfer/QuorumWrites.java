package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.link.PeerLine;
import dev.lockstep.cluster.link.PeerLines;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.space.WriteRefused;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The write quorum: chooses the voters that get a content, and decides when it is durable. The near servers are asked
/// first. This node's private copy, then the far servers, the best first, and then the witness make up for those that
/// are missing, fail or are slow. So a content crosses a far line only if the majority needs that; the other servers
/// fetch it after the commit. Thread-safe.
final class QuorumWrites {
    /// A near server is slow if it takes longer than this, and a second for each megabyte.
    private static final int SLOW_SECONDS = 10;

    private static final int PRIVATE_COPIES_MAX = 16;

    private static final Logger log = LoggerFactory.getLogger(QuorumWrites.class);

    private final NodeId self;
    private final Supplier<List<NodeId>> voters;
    private final Supplier<Optional<NodeId>> witness;
    private final PeerLink link;
    private final PeerLines lines;
    private final ContentStore store;
    private final Batches batches;
    private final Transfer.Threads threads;
    private final Semaphore copying = new Semaphore(PRIVATE_COPIES_MAX, true);
    /// Peers that did not take the last content.
    private final Set<NodeId> failing = ConcurrentHashMap.newKeySet();
    /// Near peers that were too slow for the last content. They get one second for the next.
    private final Set<NodeId> overdue = ConcurrentHashMap.newKeySet();
    /// The number of attempts under way for each content.
    private final Map<Digest, Integer> underWay = new ConcurrentHashMap<>();

    /// Sends many contents together; see [BatchSender].
    @FunctionalInterface
    interface Batches {
        CompletableFuture<BatchSender.Arrival> send(NodeId peer, Content.File content, Optional<RelativePath> path);
    }

    QuorumWrites(NodeId self, Transfer.Reach reach, ContentStore store, Batches batches, Transfer.Threads threads) {
        this.self = self;
        this.voters = reach.voters();
        this.witness = reach.witness();
        this.link = reach.link();
        this.lines = reach.lines();
        this.store = store;
        this.batches = batches;
        this.threads = threads;
    }

    /// Whether this node relies on the copies of a content that peers have staged.
    boolean claims(Digest content) {
        return underWay.containsKey(content)
                || store.inFolder().isProposed(content)
                || store.leases().isClaimed(content);
    }

    CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        List<NodeId> all = voters.get();
        Optional<NodeId> reserve = witness.get();
        List<NodeId> peers = all.stream()
                .filter(one -> !one.equals(self) && !reserve.equals(Optional.of(one)))
                .toList();
        List<NodeId> near =
                peers.stream().filter(peer -> !lines.to(peer).isFar()).toList();
        List<NodeId> spare = new ArrayList<>(lines.bestReceiverFirst(peers));
        spare.removeAll(near);
        reserve.ifPresent(spare::add);
        underWay.merge(content.digest(), 1, Integer::sum);
        Round round = new Round(content, path, all, near, spare);
        WriteQuorum quorum = round.start();
        CompletableFuture<Void> ownFile = CompletableFuture.runAsync(() -> syncOwnFile(content), threads.workers());
        // Callers try again at once, perhaps for weeks.
        return quorum.reached()
                .thenCompose(_ -> ownFile)
                .exceptionallyComposeAsync(CompletableFuture::failedFuture, threads.afterPause())
                .whenComplete((_, _) ->
                        underWay.computeIfPresent(content.digest(), (_, count) -> count == 1 ? null : count - 1));
    }

    /// The file in this node's folder is not counted, but it is one more copy that a power loss should leave: programs
    /// may overwrite those in the other folders.
    private void syncOwnFile(Content.File content) {
        try {
            store.inFolder().syncProposed(content.digest());
        } catch (IOException gone) {
            log.atDebug().addKeyValue("cause", gone.toString()).log("the proposed file was not synced");
        }
    }

    /// See [PeerContents#sendingSpeed].
    LineSpeed sendingSpeed() {
        return 2 * far().size() < voters.get().size()
                ? LineSpeed.NEAR
                : LineSpeed.far(far().stream().map(PeerLine::peersRate));
    }

    /// See [PeerContents#fetchingSpeed].
    LineSpeed fetchingSpeed() {
        return far().isEmpty()
                ? LineSpeed.NEAR
                : LineSpeed.far(far().stream().map(line -> line.contents().rate()));
    }

    private List<PeerLine> far() {
        return voters.get().stream()
                .filter(one -> !one.equals(self))
                .map(lines::to)
                .filter(PeerLine::isFar)
                .toList();
    }

    /// The requests for one content.
    private final class Round {
        private final Content.File content;
        private final Optional<RelativePath> path;
        private final List<NodeId> all;
        private final List<NodeId> near;
        private final WriteQuorum quorum;
        private final Runnable ownCopy;
        private final List<Runnable> spare;
        private final Set<NodeId> answered = ConcurrentHashMap.newKeySet();

        /// @param spare the peers that are asked only if the others do not suffice, in order
        private Round(
                Content.File content,
                Optional<RelativePath> path,
                List<NodeId> all,
                List<NodeId> near,
                List<NodeId> spare) {
            this.content = content;
            this.path = path;
            this.all = all;
            this.near = near;
            // One more answer is expected until the reserve is complete.
            this.quorum = new WriteQuorum(all.size(), near.size() + 1);
            this.ownCopy = () -> ask(self, () -> stagePrivately(content, path, all));
            this.spare = spare.stream().<Runnable>map(peer -> () -> send(peer)).toList();
        }

        private WriteQuorum start() {
            if (all.contains(self)) {
                quorum.reserve(ownCopy);
            }
            spare.forEach(quorum::reserve);
            quorum.answered(false, null);
            near.forEach(this::send);
            if (!spare.isEmpty() && !near.isEmpty()) {
                watch(0);
            }
            return quorum;
        }

        /// Asks one spare peer for each near one that is slow.
        private void watch(long seconds) {
            boolean isOverdue = seconds > SLOW_SECONDS + (content.sizeBytes() >> 20);
            List<NodeId> slow = near.stream()
                    .filter(peer -> !answered.contains(peer) && (isOverdue || (seconds > 0 && overdue.contains(peer))))
                    .toList();
            overdue.addAll(slow);
            spare.stream().limit(slow.size()).forEach(quorum::hedge);
            if (!isOverdue) {
                threads.afterPause().execute(() -> {
                    if (!quorum.reached().isDone()) {
                        watch(seconds + 1);
                    }
                });
            }
        }

        private void send(NodeId peer) {
            PeerLine line = lines.to(peer);
            Runnable call =
                    () -> ask(peer, () -> new StageCall(link, content, path, self).sendTo(peer, line::peerReceives));
            if (!line.isFar()
                    && content.sizeBytes() > Limits.INLINE_BYTES_MAX
                    && content.sizeBytes() <= Transfer.LARGE_BYTES) {
                var _ = batches.send(peer, content, path).thenAccept(arrival -> count(peer, arrival, call));
            } else {
                call.run();
            }
        }

        /// @param call takes over if the content did not arrive in a batch
        private void count(NodeId peer, BatchSender.Arrival arrival, Runnable call) {
            switch (arrival) {
                case DURABLE -> onStored(peer);
                case SILENT -> {
                    failing.add(peer);
                    answered.add(peer);
                    quorum.markLate(call);
                }
                case REFUSED -> {
                    // The peer may have placed the file by now. A call would leave another copy there.
                    if (!quorum.reached().isDone()) {
                        call.run();
                    }
                }
            }
        }

        private void ask(NodeId voter, Attempt staging) {
            threads.workers().execute(() -> {
                try {
                    staging.run();
                } catch (IOException | RuntimeException refused) {
                    failing.add(voter);
                    answered.add(voter);
                    if (lines.to(voter).isFar()) {
                        lines.to(voter).markSlow();
                    }
                    quorum.answered(
                            false,
                            WriteRefused.reason(refused)
                                    .map(why -> voter + " has " + why)
                                    .orElse(null));
                    return;
                }
                onStored(voter);
            });
        }

        /// Once one peer has the content, the others have a second to follow. Then the private copy is cheaper.
        private void onStored(NodeId voter) {
            failing.remove(voter);
            answered.add(voter);
            if (!quorum.reached().isDone()) {
                overdue.remove(voter);
            }
            quorum.answered(true, null);
            if (!quorum.reached().isDone()) {
                threads.afterPause().execute(() -> quorum.hedge(ownCopy));
            }
        }
    }

    private interface Attempt {
        void run() throws IOException;
    }

    private void stagePrivately(Content.File content, Optional<RelativePath> path, List<NodeId> all)
            throws IOException {
        requireMajority(all);
        copying.acquireUninterruptibly();
        try {
            if (path.isEmpty() || !store.stageGrown(content, path.get())) {
                store.stagePrivately(content);
            }
        } finally {
            copying.release();
        }
    }

    /// While no majority answers, a copy of each version of a busy file would only fill the disk.
    private void requireMajority(List<NodeId> all) throws IOException {
        List<NodeId> doubtful = all.stream()
                .filter(one -> !one.equals(self) && failing.contains(one))
                .toList();
        int wanted = all.size() / 2 + 1 - (all.size() - doubtful.size());
        if (wanted > 0 && new ContentQuestions(link).answering(doubtful).size() < wanted) {
            throw new IOException("no majority answers");
        }
    }
}
