/// The single port for all calls between nodes, both Raft messages and other calls. It provides gRPC, mutual TLS,
/// the authorization of each sender, and raw byte streams. In: a member and a message. Out: the member's answer.
///
/// May use `consensus`, `link`, `state`, `stream` and `wire`.
@NullMarked
package dev.lockstep.cluster.consensus.transport;

import org.jspecify.annotations.NullMarked;
