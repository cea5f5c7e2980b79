/// Models the network links to the other members: the latency of each link, how many bytes may be in flight on
/// it, and which server is best placed to be the leader. In: measured times and sizes. Out: congestion windows,
/// delays and decisions. This package has no clock, thread or socket of its own.
@NullMarked
package dev.lockstep.cluster.link;

import org.jspecify.annotations.NullMarked;
