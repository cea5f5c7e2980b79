package dev.lockstep.transfer;

import dev.lockstep.content.ContentStore;
import dev.lockstep.content.LackOfRoom;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Limits;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import dev.lockstep.wire.Messages;
import dev.lockstep.wire.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/// The write quorum: chooses the voters that get a content, and decides when it is durable. The other servers are
/// asked first. This node's private copy, and then the witness, make up for those that fail. Thread-safe.
final class Spreading {
    private static final Duration STAGE_TIMEOUT = Duration.ofSeconds(5);
    private static final int PRIVATE_COPIES_MAX = 16;

    private final NodeId self;
    private final Supplier<List<NodeId>> voters;
    private final Supplier<Optional<NodeId>> witness;
    private final PeerLink link;
    private final ContentStore store;
    private final Batches batches;
    private final Transfer.Threads threads;
    private final Semaphore copying = new Semaphore(PRIVATE_COPIES_MAX, true);
    /// Peers that did not take the last content.
    private final Set<NodeId> failing = ConcurrentHashMap.newKeySet();
    /// The number of attempts under way for each content.
    private final Map<Digest, Integer> underWay = new ConcurrentHashMap<>();

    /// Sends many contents together; see [Parcels].
    @FunctionalInterface
    interface Batches {
        CompletableFuture<Parcels.Arrival> send(NodeId peer, Content.File content, Optional<RelativePath> path);
    }

    Spreading(
            NodeId self,
            Supplier<List<NodeId>> voters,
            Supplier<Optional<NodeId>> witness,
            PeerLink link,
            ContentStore store,
            Batches batches,
            Transfer.Threads threads) {
        this.self = self;
        this.voters = voters;
        this.witness = witness;
        this.link = link;
        this.store = store;
        this.batches = batches;
        this.threads = threads;
    }

    /// Whether this node relies on the copies of a content that peers have staged.
    boolean claims(Digest content) {
        return underWay.containsKey(content) || store.inFolder().isProposed(content);
    }

    CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        List<NodeId> all = voters.get();
        Optional<NodeId> reserve = witness.get();
        List<NodeId> peers = all.stream()
                .filter(one -> !one.equals(self) && !reserve.equals(Optional.of(one)))
                .toList();
        underWay.merge(content.digest(), 1, Integer::sum);
        Majority majority = new Majority(all.size(), peers.size());
        if (all.contains(self)) {
            majority.reserve(() -> ask(self, majority, () -> stagePrivately(content, path, all)));
        }
        reserve.ifPresent(last -> majority.reserve(() -> send(last, content, path, majority)));
        peers.forEach(peer -> send(peer, content, path, majority));
        // Callers try again at once, perhaps for weeks.
        return majority.reached()
                .exceptionallyComposeAsync(CompletableFuture::failedFuture, threads.afterPause())
                .whenComplete((_, _) ->
                        underWay.computeIfPresent(content.digest(), (_, count) -> count == 1 ? null : count - 1));
    }

    private void send(NodeId peer, Content.File content, Optional<RelativePath> path, Majority majority) {
        Runnable call = () -> ask(peer, majority, () -> stageAt(peer, content, path));
        if (content.sizeBytes() > Limits.INLINE_BYTES_MAX && content.sizeBytes() <= Transfer.LARGE_BYTES) {
            var _ = batches.send(peer, content, path).thenAccept(arrival -> count(peer, arrival, majority, call));
        } else {
            call.run();
        }
    }

    /// @param call takes over if the content did not arrive in a parcel
    private void count(NodeId peer, Parcels.Arrival arrival, Majority majority, Runnable call) {
        switch (arrival) {
            case DURABLE -> {
                failing.remove(peer);
                majority.answered(true, null);
            }
            case SILENT -> {
                failing.add(peer);
                majority.isLate(call);
            }
            case REFUSED -> {
                // The peer may have placed the file by now. A call would leave another copy there.
                if (!majority.reached().isDone()) {
                    call.run();
                }
            }
        }
    }

    private interface Attempt {
        void run() throws IOException;
    }

    private void ask(NodeId voter, Majority majority, Attempt staging) {
        threads.workers().execute(() -> {
            try {
                staging.run();
            } catch (IOException | RuntimeException refused) {
                failing.add(voter);
                majority.answered(
                        false,
                        LackOfRoom.reason(refused)
                                .map(why -> voter + " has " + why)
                                .orElse(null));
                return;
            }
            failing.remove(voter);
            majority.answered(true, null);
        });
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

    /// Asks a peer to stage the content, and repeats the call until the content is durable there or the call
    /// fails.
    private void stageAt(NodeId peer, Content.File content, Optional<RelativePath> path) throws IOException {
        Bytes request = Messages.encode(
                Transfer.stage(content, path).setOrigin(self.value()).build());
        Bytes answer;
        do {
            answer = Transfer.await(link.call(peer, Transfer.STAGE, request, STAGE_TIMEOUT), STAGE_TIMEOUT);
        } while (!Messages.decode(Wire.StageAnswer.parser(), answer).getIsDurable());
    }
}
