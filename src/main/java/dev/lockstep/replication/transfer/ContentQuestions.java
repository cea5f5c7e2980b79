package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Asks several nodes in parallel a yes-or-no question about file contents, such as whether they store each
/// content. All methods block.
final class ContentQuestions {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final PeerLink link;

    /// @param link sends the requests; if this node is among the nodes that are asked, the link must also accept
    ///     requests to this node
    ContentQuestions(PeerLink link) {
        this.link = link;
    }

    /// Returns the nodes that respond. As a ping, this method sends a question about zero files, because every
    /// version of Lockstep supports that request.
    Set<NodeId> answering(Collection<NodeId> nodes) {
        Set<NodeId> answering = new TreeSet<>(nodes);
        answering.removeAll(ask(Transfer.HAS, List.of(), nodes, _ -> TIMEOUT, new HashMap<>()));
        return answering;
    }

    /// Asks the nodes a yes-or-no question about each file content. Returns, for each content, the nodes that
    /// have answered yes.
    ///
    /// @param contents any number of contents; a long list is split over several calls
    Holders ask(
            String method, Collection<Digest> contents, Collection<NodeId> nodes, Function<NodeId, Duration> timeout) {
        List<Digest> asked = contents.stream().distinct().toList();
        Map<Digest, SortedSet<NodeId>> agreeing = new HashMap<>();
        Set<NodeId> left = new TreeSet<>(nodes);
        for (int from = 0; from < asked.size(); from += Transfer.HAS_MAX) {
            left.removeAll(ask(
                    method,
                    asked.subList(from, Math.min(asked.size(), from + Transfer.HAS_MAX)),
                    left,
                    timeout,
                    agreeing));
        }
        SortedSet<NodeId> unreached = new TreeSet<>(nodes);
        unreached.removeAll(left);
        return new Holders(agreeing, unreached);
    }

    /// Sends one call to each node, adds the positive answers to `agreeing`, and returns the nodes that did not
    /// respond.
    private Set<NodeId> ask(
            String method,
            List<Digest> asked,
            Collection<NodeId> nodes,
            Function<NodeId, Duration> timeout,
            Map<Digest, SortedSet<NodeId>> agreeing) {
        Bytes request = Transfer.some(asked);
        Map<NodeId, CompletableFuture<Bytes>> answers = new TreeMap<>();
        nodes.forEach(node -> answers.put(node, link.call(node, method, request, timeout.apply(node))));
        Set<NodeId> unreached = new TreeSet<>();
        answers.forEach((node, answer) -> {
            try {
                Wire.HasAnswer has = Messages.decode(Wire.HasAnswer.parser(), Transfer.await(answer, TIMEOUT));
                for (int i = 0; i < Math.min(has.getIsHereCount(), asked.size()); i++) {
                    if (has.getIsHere(i)) {
                        agreeing.computeIfAbsent(asked.get(i), _ -> new TreeSet<>())
                                .add(node);
                    }
                }
            } catch (IOException unreachable) {
                unreached.add(node);
            }
        });
        return unreached;
    }
}
