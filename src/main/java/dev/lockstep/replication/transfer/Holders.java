package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// The nodes that store certain file contents in their folder, history or staging directory.
///
/// @param byContent for each content, the nodes that store it; contents that no node stores are left out
/// @param unreached nodes that did not answer
public record Holders(Map<Digest, SortedSet<NodeId>> byContent, SortedSet<NodeId> unreached) {
    public Holders {
        Map<Digest, SortedSet<NodeId>> copies = new HashMap<>();
        byContent.forEach(
                (digest, nodes) -> copies.put(digest, Collections.unmodifiableSortedSet(new TreeSet<>(nodes))));
        byContent = Map.copyOf(copies);
        unreached = Collections.unmodifiableSortedSet(new TreeSet<>(unreached));
    }

    public SortedSet<NodeId> of(Digest content) {
        return byContent.getOrDefault(content, Collections.emptySortedSet());
    }

    /// Returns whether all nodes have answered and none of them holds the content.
    public boolean isGone(Digest content) {
        return unreached.isEmpty() && of(content).isEmpty();
    }
}
