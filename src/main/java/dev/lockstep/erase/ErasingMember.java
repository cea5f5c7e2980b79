package dev.lockstep.erase;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.consensus.Consensus;
import dev.lockstep.model.Member;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.replica.FolderStores;
import dev.lockstep.transfer.ContentSearch;
import java.util.function.LongSupplier;

/// The parts of a node that an erasure works with.
///
/// @param stores with the real catalog, also on a witness
/// @param clock  monotonic, nanoseconds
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
