package dev.lockstep.base.model;

/// One voting member of the cluster.
///
/// @param store identifies the member's state directory; a node with a replaced disk counts as a different member
/// @param address the address at which the other nodes call this member
public record Member(NodeId node, StoreId store, Address address) {}
