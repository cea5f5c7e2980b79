package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.PeerLine;
import dev.lockstep.cluster.link.PeerLines;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Chooses the peers from which a content is fetched: near before far, and fast before slow. Of several nodes that are
/// near each other, one fetches a content over the far line, and the others take it from that one. Thread-safe; calls
/// block.
///
/// @param voters  including this node, if it is one
/// @param readers including this node, if it is one
record SourceChoice(
        NodeId self,
        Supplier<List<NodeId>> voters,
        Supplier<Optional<NodeId>> witness,
        Supplier<List<NodeId>> readers,
        PeerLink link,
        PeerLines lines,
        SendPermits permits) {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);

    /// The other ones of these nodes, the best first.
    List<NodeId> ranked(List<NodeId> nodes) {
        return lines.bestSourceFirst(
                nodes.stream().filter(one -> !one.equals(self)).toList());
    }

    /// @param candidates nodes that should have the content
    /// @return the peers to try, in order
    List<NodeId> of(Content.File content, Optional<RelativePath> path, List<NodeId> candidates)
            throws InterruptedException {
        boolean hasFellows = readers.get().contains(self) && readers.get().size() > 1;
        List<NodeId> order = new ArrayList<>(candidates);
        if (hasFellows) {
            // Spreads the fetches of readers over all nodes that have the content.
            Collections.shuffle(order);
        }
        order = new ArrayList<>(ranked(order));
        Optional<NodeId> far = order.stream().filter(this::isFar).findFirst();
        Optional<NodeId> first = far.flatMap(source -> neighbourWith(content, path, source));
        if (hasFellows && content.sizeBytes() > Transfer.LARGE_BYTES) {
            List<NodeId> holders = new ArrayList<>(readers.get());
            Collections.shuffle(holders);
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

    /// A near peer that has the content, or has fetched it on request. All neighbours ask the same one: the first
    /// server by name, or else the first reader. That one asks nobody, so no requests form a circle.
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

    private static boolean isNeighbour(PeerLine line) {
        return line.roundTrip().isPresent() && !line.isFar() && !line.isSlow();
    }

    private boolean isStagedAt(NodeId gateway, Content.File content, Optional<RelativePath> path, NodeId source) {
        try {
            new StageCall(link, content, path, source).sendTo(gateway, _ -> {});
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /// Another source that has the content and is likely to send it sooner.
    ///
    /// @param isLate whether the current one has let this node wait for a second
    Optional<NodeId> betterThan(NodeId current, Content.File content, boolean isLate) {
        return holderAmong(
                content,
                ranked(voters.get()).stream()
                        .filter(other -> lines.isBetterSource(
                                other, current, isLate, content.sizeBytes() > Transfer.LARGE_BYTES / 4))
                        .toList());
    }

    /// Another reader that has the content.
    Optional<NodeId> readerWith(Content.File content) {
        return holderAmong(content, ranked(readers.get()));
    }

    private Optional<NodeId> holderAmong(Content.File content, List<NodeId> peers) {
        Bytes question = Transfer.some(List.of(content.digest()));
        List<CompletableFuture<Bytes>> answers = peers.stream()
                .map(peer -> link.call(peer, Transfer.HAS, question, ASK_TIMEOUT))
                .toList();
        for (int i = 0; i < peers.size(); i++) {
            PeerLine line = lines.to(peers.get(i));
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
