/// Checks and repairs the files in which Ratis stores the log, the vote and the members, and limits the memory
/// that log entries use. In: the storage directory of Ratis. Out: a log that is safe to start, or an error that
/// explains the remedy.
///
/// May use `consensus.ratis.internals`, `consensus.transport`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.consensus.ratis.storage;

import org.jspecify.annotations.NullMarked;
