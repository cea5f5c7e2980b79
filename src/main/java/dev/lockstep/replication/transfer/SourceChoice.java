package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Chooses the peers from which the content of a file is fetched. Low-latency peers are preferred to high-latency
/// peers, and fast peers to slow peers. If several nodes are at the same site, only one of them fetches the file
/// over the WAN, and the others fetch it from that node. Thread-safe; the methods block.
final class SourceChoice {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);

    private final NodeId self;
    private final Supplier<List<NodeId>> voters;
    private final Supplier<Optional<NodeId>> witness;
    private final Supplier<List<NodeId>> readers;
    private final PeerLink link;
    private final NetworkLinks lines;
    private final SendPermits permits;

    /// @param voters all voters, including this node if it is a voter
    /// @param readers all readers, including this node if it is a reader
    SourceChoice(
            NodeId self,
            Supplier<List<NodeId>> voters,
            Supplier<Optional<NodeId>> witness,
            Supplier<List<NodeId>> readers,
            PeerLink link,
            NetworkLinks lines,
            SendPermits permits) {
        this.self = self;
        this.voters = voters;
        this.witness = witness;
        this.readers = readers;
        this.link = link;
        this.lines = lines;
        this.permits = permits;
    }

    /// Returns the given nodes except this node, with the best source first.
    List<NodeId> ranked(List<NodeId> nodes) {
        return lines.bestSourceFirst(
                nodes.stream().filter(one -> !one.equals(self)).toList());
    }

    /// Returns the peers to fetch the content from, in the order in which they should be tried.
    ///
    /// @param candidates the nodes that are expected to have the content
    List<NodeId> of(Content.File content, Optional<RelativePath> path, List<NodeId> candidates)
            throws InterruptedException {
        boolean hasFellows = readers.get().contains(self) && readers.get().size() > 1;
        List<NodeId> order = new ArrayList<>(candidates);
        Random random = new Random(31L * self.hashCode() + content.digest().hashCode());
        if (hasFellows) {
            // Shuffling spreads the downloads of the reader nodes over all nodes that have the content.
            Collections.shuffle(order, random);
        }
        order = new ArrayList<>(ranked(order));
        Optional<NodeId> far = order.stream().filter(this::isFar).findFirst();
        Optional<NodeId> first = far.flatMap(source -> neighbourWith(content, path, source));
        if (hasFellows && content.sizeBytes() > Transfer.LARGE_BYTES) {
            List<NodeId> holders = new ArrayList<>(readers.get());
            Collections.shuffle(holders, random);
            holders.addAll(order);
            boolean isNearby = first.isPresent();
            holders.removeIf(one -> one.equals(self) || (isNearby && isFar(one)));
            Optional<NodeId> permitting = permits.await(content.digest(), holders);
            first = permitting.isPresent() ? permitting : first;
        }
        if (first.isPresent()) {
            order.remove(first.get());
            order.addFirst(first.get());
        }
        return order;
    }

    private boolean isFar(NodeId peer) {
        return lines.to(peer).isFar();
    }

    /// Returns a nearby peer that has the content. If no nearby peer has it, first asks a nearby peer to fetch
    /// the content from `farSource`.
    ///
    /// All nodes at a site ask the same peer to fetch: the first server by name, or the first reader if there is
    /// no server. That peer asks no other node, so the requests cannot form a cycle.
    private Optional<NodeId> neighbourWith(Content.File content, Optional<RelativePath> path, NodeId farSource) {
        List<NodeId> all = new ArrayList<>(voters.get().stream().sorted().toList());
        witness.get().ifPresent(all::remove);
        all.addAll(readers.get().stream().sorted().toList());
        List<NodeId> near = all.stream()
                .filter(one -> !one.equals(self) && isNeighbour(lines.to(one)))
                .toList();
        Optional<NodeId> holder = holderAmong(content, near);
        if (holder.isPresent()) {
            return holder;
        }
        return all.stream()
                .takeWhile(one -> !one.equals(self))
                .filter(one -> near.contains(one) && !lines.to(one).isSlow())
                .findFirst()
                .filter(gateway -> isStagedAt(gateway, content, path, farSource));
    }

    private static boolean isNeighbour(NetworkLink line) {
        return line.roundTrip().isPresent() && !line.isFar() && !line.isSlow();
    }

    private boolean isStagedAt(NodeId gateway, Content.File content, Optional<RelativePath> path, NodeId source) {
        return Io.succeeds(() -> new StageCall(link, content, path, source).sendTo(gateway, _ -> {}));
    }

    /// Returns another source that has the content and is likely to deliver it sooner than the current source.
    ///
    /// @param isLate whether the current source has not answered for a second
    Optional<NodeId> betterThan(NodeId current, Content.File content, boolean isLate) {
        return holderAmong(
                content,
                ranked(voters.get()).stream()
                        .filter(other -> lines.isBetterSource(
                                other, current, isLate, content.sizeBytes() > Transfer.LARGE_BYTES / 4))
                        .toList());
    }

    /// Returns another reader node that has the content, or empty if there is none.
    Optional<NodeId> readerWith(Content.File content) {
        return holderAmong(content, ranked(readers.get()));
    }

    private Optional<NodeId> holderAmong(Content.File content, List<NodeId> peers) {
        Bytes question = Transfer.some(List.of(content.digest()));
        List<CompletableFuture<Bytes>> answers = peers.stream()
                .map(peer -> link.call(peer, Transfer.HAS, question, ASK_TIMEOUT))
                .toList();
        for (int i = 0; i < peers.size(); i++) {
            NetworkLink line = lines.to(peers.get(i));
            try {
                Bytes answer = Transfer.await(answers.get(i), ASK_TIMEOUT.plus(line.allowance(0)));
                if (Messages.decode(Wire.HasAnswer.parser(), answer)
                        .getIsHereList()
                        .contains(true)) {
                    return Optional.of(peers.get(i));
                }
            } catch (IOException silent) {
                line.markSlow();
            }
        }
        return Optional.empty();
    }
}
