/// Decides which changes have to wait, and why. In: the pending changes of one side, with all that is known about them.
/// Out: a [OrderVerdict] for each. The same rules order the proposals of a node and the steps on its folder. Pure: no
/// disk, clock, thread or randomness.
///
/// May use `ignore`.
@NullMarked
package dev.lockstep.replication.order;

import org.jspecify.annotations.NullMarked;
