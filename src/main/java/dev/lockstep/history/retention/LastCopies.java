package dev.lockstep.history.retention;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Finds the old file contents that this server must keep because it may have the last copy. [Keepers] defines an
/// order of the servers for each file content. The first server in that order that has a copy must keep it. One
/// copy therefore survives even if all servers prune simultaneously. Each call blocks until the servers have
/// answered.
final class LastCopies implements Pruner.OtherHolders {
    private final NodeId self;
    private final Supplier<List<NodeId>> servers;
    private final ContentSearch search;

    LastCopies(NodeId self, Supplier<List<NodeId>> servers, ContentSearch search) {
        this.self = self;
        this.servers = servers;
        this.search = search;
    }

    @Override
    public Set<Digest> keptHere(List<Digest> contents) {
        Keepers keepers = new Keepers(servers.get(), Optional.empty());
        if (contents.isEmpty() || !keepers.servers().contains(self)) {
            return Set.of();
        }
        Holders holders = search.holders(contents, false);
        return contents.stream()
                .filter(content -> keepers.inOrder(content)
                        .takeWhile(one -> !one.equals(self))
                        .noneMatch(one -> holders.of(content).contains(one)))
                .collect(Collectors.toSet());
    }
}
