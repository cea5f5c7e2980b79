/// Measures the latency and bandwidth of the links to the other members, and chooses the best leader. In: the
/// member list and the administrator's choice of a leader. Out: link measurements and leadership transfers.
///
/// May use `consensus`, `link`, `members`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.members.survey;

import org.jspecify.annotations.NullMarked;
