/// Measures the latency and bandwidth of the links to the other members, and chooses the best leader.
///
/// May use `consensus`, `link`, `members`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.members.survey;

import org.jspecify.annotations.NullMarked;
