/// The ordered log, implemented with Apache Ratis. In and out: as in `consensus`. The only package that runs Raft.
///
/// May use `consensus`, `consensus.ratis.snapshot`, `consensus.ratis.storage`, `consensus.transport`, `link`,
/// `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.consensus.ratis;

import org.jspecify.annotations.NullMarked;
