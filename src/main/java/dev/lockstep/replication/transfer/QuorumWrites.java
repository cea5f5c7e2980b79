package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.link.NetworkLink;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements the write quorum for file contents: chooses the voters that receive the content of a file, and
/// decides when that content is durable. Thread-safe.
///
/// The nearby (low-latency) servers are asked first. If there are too few nearby servers, or if they fail or are
/// slow, fallbacks are used in this order: an extra (private) copy on this node, the remote servers (best link
/// first), and the witness. A file therefore crosses a high-latency link before its commit only if the majority
/// requires it. The remaining servers fetch the file after the commit.
final class QuorumWrites {
    /// A nearby server counts as slow if storing a file takes longer than this many seconds plus one second per
    /// MiB.
    private static final int SLOW_SECONDS = 10;

    private static final int PRIVATE_COPIES_MAX = 16;

    private static final Logger log = LoggerFactory.getLogger(QuorumWrites.class);

    private final NodeId self;
    private final Transfer.Reach reach;
    private final ContentStore store;
    private final Batches batches;
    private final Transfer.Threads threads;
    private final Semaphore copying = new Semaphore(PRIVATE_COPIES_MAX, true);
    /// The peers that failed to store the last file that was sent to them.
    private final Set<NodeId> failing = ConcurrentHashMap.newKeySet();
    /// The nearby peers that stored the previous file too slowly. For the next file, these peers already count as
    /// slow after one second.
    private final Set<NodeId> overdue = ConcurrentHashMap.newKeySet();
    /// For each file content, how many attempts to store it on a majority of the voters are in progress.
    private final Map<Digest, Integer> underWay = new ConcurrentHashMap<>();

    /// Sends the contents of many files in one batch; see [BatchSender].
    @FunctionalInterface
    interface Batches {
        CompletableFuture<BatchSender.Arrival> send(NodeId peer, Content.File content, Optional<RelativePath> path);
    }

    QuorumWrites(NodeId self, Transfer.Reach reach, ContentStore store, Batches batches, Transfer.Threads threads) {
        this.self = self;
        this.reach = reach;
        this.store = store;
        this.batches = batches;
        this.threads = threads;
    }

    /// Returns whether this node still needs its peers to keep their staged copies of the content.
    boolean claims(Digest content) {
        return underWay.containsKey(content)
                || store.inFolder().isProposed(content)
                || store.leases().isClaimed(content);
    }

    CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        List<NodeId> all = reach.voters().get();
        Optional<NodeId> reserve = reach.witness().get();
        List<NodeId> peers = all.stream()
                .filter(one -> !one.equals(self) && !reserve.equals(Optional.of(one)))
                .toList();
        List<NodeId> near =
                peers.stream().filter(peer -> !reach.lines().to(peer).isFar()).toList();
        List<NodeId> spare = new ArrayList<>(reach.lines().bestReceiverFirst(peers));
        spare.removeAll(near);
        reserve.ifPresent(spare::add);
        underWay.merge(content.digest(), 1, Integer::sum);
        Round round = new Round(content, path, all, near, spare);
        WriteQuorum quorum = round.start();
        CompletableFuture<Void> ownFile = CompletableFuture.runAsync(() -> syncOwnFile(content), threads.workers());
        // Report a failure only after a second. Callers retry immediately and may keep retrying for weeks, so
        // this delay prevents a busy loop.
        return quorum.reached()
                .thenCompose(_ -> ownFile)
                .exceptionallyComposeAsync(CompletableFuture::failedFuture, threads.afterPause())
                .whenComplete((_, _) ->
                        underWay.computeIfPresent(content.digest(), (_, count) -> count == 1 ? null : count - 1));
    }

    /// Syncs the original file in this node's folder to disk, although that file does not count towards the
    /// quorum. The file is one more copy that survives a power loss, which helps if programs overwrite the copies
    /// on the other nodes.
    private void syncOwnFile(Content.File content) {
        try {
            store.inFolder().syncProposed(content.digest());
        } catch (IOException gone) {
            log.atDebug().addKeyValue("cause", gone.toString()).log("could not sync the proposed file to disk");
        }
    }

    /// Returns the throughput of the network link over which this node reaches a majority of the voters. See
    /// [PeerContents#sendingSpeed].
    LinkSpeed sendingSpeed() {
        return 2 * far().size() < reach.voters().get().size()
                ? LinkSpeed.NEAR
                : LinkSpeed.far(far().stream().map(NetworkLink::peersRate));
    }

    /// Returns the throughput of the link that limits fetching. See [PeerContents#fetchingSpeed].
    LinkSpeed fetchingSpeed() {
        return far().isEmpty()
                ? LinkSpeed.NEAR
                : LinkSpeed.far(far().stream().map(line -> line.contents().rate()));
    }

    private List<NetworkLink> far() {
        return reach.voters().get().stream()
                .filter(one -> !one.equals(self))
                .map(reach.lines()::to)
                .filter(NetworkLink::isFar)
                .toList();
    }

    /// One attempt to store one file content on a majority of the voters.
    private final class Round {
        private final Content.File content;
        private final Optional<RelativePath> path;
        private final List<NodeId> all;
        private final List<NodeId> near;
        private final WriteQuorum quorum;
        private final Runnable ownCopy;
        private final List<Runnable> spare;
        private final Set<NodeId> answered = ConcurrentHashMap.newKeySet();

        /// @param spare the fallback peers, in the order in which they are asked if the nearby peers are not
        ///     enough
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
            // Expect one extra answer, which `start()` supplies after it has registered the fallback peers.
            // Otherwise the quorum could fail for lack of voters before the fallbacks are known.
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

        /// Checks the nearby peers once a second. For each slow peer, also sends the content to one fallback peer.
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
            NetworkLink line = reach.lines().to(peer);
            Runnable call = () ->
                    ask(peer, () -> new StageCall(reach.link(), content, path, self).sendTo(peer, line::peerReceives));
            if (!line.isFar()
                    && content.sizeBytes() > Limits.INLINE_BYTES_MAX
                    && content.sizeBytes() <= Transfer.LARGE_BYTES) {
                var _ = batches.send(peer, content, path).thenAccept(arrival -> count(peer, arrival, call));
            } else {
                call.run();
            }
        }

        /// Counts the peer towards the quorum if the batch has stored the content, and falls back to an
        /// individual request otherwise.
        ///
        /// @param call sends the content with an individual request
        private void count(NodeId peer, BatchSender.Arrival arrival, Runnable call) {
            switch (arrival) {
                case DURABLE -> onStored(peer);
                case SILENT -> {
                    failing.add(peer);
                    answered.add(peer);
                    quorum.markLate(call);
                }
                case REFUSED -> {
                    // If the quorum is already reached, the peer may have written the file to its folder by now.
                    // Sending the content again would leave a redundant copy on the peer.
                    if (!quorum.reached().isDone()) {
                        call.run();
                    }
                }
            }
        }

        private void ask(NodeId voter, Io.Action staging) {
            threads.workers().execute(() -> {
                try {
                    staging.run();
                } catch (IOException | RuntimeException refused) {
                    failing.add(voter);
                    answered.add(voter);
                    if (reach.lines().to(voter).isFar()) {
                        reach.lines().to(voter).markSlow();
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

        /// Counts a voter that has stored the file's content. If the quorum is still incomplete one second
        /// later, this node stores an extra copy itself, which is cheaper than waiting longer for the other
        /// peers.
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

    /// Fails if too few voters respond to form a majority. Call this before storing an extra copy of a file on
    /// this node. Without a majority nothing can be committed, so the extra copies of a frequently changed file
    /// would only fill the disk.
    private void requireMajority(List<NodeId> all) throws IOException {
        List<NodeId> doubtful = all.stream()
                .filter(one -> !one.equals(self) && failing.contains(one))
                .toList();
        int wanted = all.size() / 2 + 1 - (all.size() - doubtful.size());
        if (wanted > 0 && new ContentQuestions(reach.link()).answering(doubtful).size() < wanted) {
            throw new IOException("too few voters respond to form a majority");
        }
    }
}
