package dev.lockstep.base.model;

/// One voting member of the cluster.
///
/// @param store its state directory; after a disk was replaced, the new store is another member
/// @param address for calls from peers
public record Member(NodeId node, StoreId store, Address address) {}
