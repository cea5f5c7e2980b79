/// The network lines to the other members: how far each is, how much may be in flight on it, and where the leader
/// belongs. In: measured times and sizes. Out: windows, pauses and choices. Pure: no clock, thread or socket of its
/// own.
@NullMarked
package dev.lockstep.cluster.link;

import org.jspecify.annotations.NullMarked;
