/// The one port for all calls between nodes, those of Raft and the others: gRPC, mutual TLS, the check of each
/// sender, and raw streams. In: a member and a message. Out: its answer.
///
/// May use `consensus`, `link`, `stream` and `wire`.
@NullMarked
package dev.lockstep.cluster.consensus.transport;

import org.jspecify.annotations.NullMarked;
