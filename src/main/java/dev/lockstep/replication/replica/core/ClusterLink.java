package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.transfer.PeerContents;
import java.util.function.Function;

/// How a replica reaches the cluster.
///
/// @param name        of the cluster, without spaces
/// @param incarnation counts the starts of this node; it repeats if a disk is restored
/// @param encoder     makes the command of a proposal
public record ClusterLink(
        String name,
        NodeId node,
        long incarnation,
        PeerContents peers,
        Proposer.Cluster log,
        Function<Proposal, Bytes> encoder) {}
