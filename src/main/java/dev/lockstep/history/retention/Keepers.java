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

/// The set of servers that are responsible for storing file contents. Each content must be on a majority of these
/// servers.
///
/// @param servers the servers, excluding the leaving voter
/// @param leaving a voter that is about to be removed. Other servers can still copy contents from this voter, but
///     the voter does not count towards the majority
record Keepers(List<NodeId> servers, Optional<NodeId> leaving) {
    Keepers {
        servers = servers.stream()
                .filter(one -> !leaving.equals(Optional.of(one)))
                .toList();
    }

    /// Returns how many more copies a file content needs in order to be on a majority of the servers.
    int missing(Set<NodeId> holders) {
        return servers.size() / 2
                + 1
                - (int) servers.stream().filter(holders::contains).count();
    }

    /// Returns the servers in an order that depends on the file content and is the same on all nodes (rendezvous
    /// hashing).
    Stream<NodeId> inOrder(Digest content) {
        return servers.stream()
                .sorted(Comparator.comparing((NodeId one) -> Digest.of(Bytes.utf8(content + " " + one))));
    }

    /// Returns the reachable servers that do not have a file content, sorted as by [#inOrder].
    List<NodeId> lacking(Digest content, Holders holders) {
        return inOrder(content)
                .filter(one -> !holders.of(content).contains(one)
                        && !holders.unreached().contains(one))
                .toList();
    }

    /// Returns whether the voter that is being removed is the only node that has a file content.
    boolean isLeavingWith(Set<NodeId> holders) {
        return leaving.isPresent() && holders.equals(Set.of(leaving.get()));
    }
}
