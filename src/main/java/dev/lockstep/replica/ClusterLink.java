package dev.lockstep.replica;

import dev.lockstep.model.Bytes;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.Proposal;
import dev.lockstep.propose.Proposer;
import dev.lockstep.transfer.PeerContents;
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
