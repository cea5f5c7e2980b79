package dev.lockstep.history.erase;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.transfer.ContentSearch;
import java.util.function.LongSupplier;

/// The components of a node that an erasure needs.
///
/// @param stores the node's persistent state. It must include the real catalog, even on a witness
/// @param clock a monotonic clock, in nanoseconds
public record ErasingMember(
        Member self,
        FolderStores stores,
        FolderReplica replica,
        Consensus consensus,
        ContentSearch search,
        LongSupplier clock) {
    Catalog catalog() {
        return stores.catalog();
    }
}
