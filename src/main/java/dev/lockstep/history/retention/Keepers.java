package dev.lockstep.history.retention;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.replication.transfer.Holders;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The servers of which a majority has to hold each content.
///
/// @param servers without the one that is leaving
/// @param leaving a voter that is about to be removed: contents can be copied from it, but it does not count
record Keepers(List<NodeId> servers, Optional<NodeId> leaving) {

    Keepers {
        servers = servers.stream()
                .filter(one -> !leaving.equals(Optional.of(one)))
                .toList();
    }

    /// The number of further copies that a content needs.
    int missing(Set<NodeId> holders) {
        return servers.size() / 2
                + 1
                - (int) servers.stream().filter(holders::contains).count();
    }

    /// The servers in an order for one content that is the same on all nodes (rendezvous hashing).
    Stream<NodeId> inOrder(Digest content) {
        return servers.stream()
                .sorted(Comparator.comparing((NodeId one) -> Digest.of(Bytes.utf8(content + " " + one))));
    }

    /// The servers that answer and lack a content, [#inOrder].
    List<NodeId> lacking(Digest content, Holders holders) {
        return inOrder(content)
                .filter(one -> !holders.of(content).contains(one)
                        && !holders.unreached().contains(one))
                .toList();
    }

    /// Whether only the voter that is leaving holds a content.
    boolean isLeavingWith(Set<NodeId> holders) {
        return leaving.isPresent() && holders.equals(Set.of(leaving.get()));
    }
}
