package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.transfer.PeerContents;
import java.util.function.Function;

/// The identity of this node, and the connections through which its replica reaches the cluster.
///
/// @param name the name of the cluster, without spaces
/// @param incarnation the number of times that this node has started. A number can repeat after a disk is
///     restored
/// @param encoder encodes a proposal as a log command
public record ClusterLink(
        String name,
        NodeId node,
        long incarnation,
        PeerContents peers,
        Proposer.Cluster log,
        Function<Proposal, Bytes> encoder) {}
