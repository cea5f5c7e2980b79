/// The ordered log, implemented with Apache Ratis. In and out: as in `consensus`. The only package that runs Raft.
///
/// May use `consensus`, `consensus.transport`, `line`, `state` and `wire`.
@NullMarked
package dev.lockstep.consensus.ratis;

import org.jspecify.annotations.NullMarked;
