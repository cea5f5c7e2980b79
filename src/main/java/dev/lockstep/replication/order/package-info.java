/// Decides which changes have to wait for other changes, and why. In: the pending changes of one direction (local
/// changes to propose, or committed changes to write to the folder), with the facts about each. Out: an
/// [OrderVerdict] for each change. The same rules apply in both directions. This package is pure: it uses no
/// disk, clock, thread or randomness.
///
/// [OrderRules] contains the rules, and [HoldReason] lists every reason why a change can be held back.
///
/// May use `ignore`.
@NullMarked
package dev.lockstep.replication.order;

import org.jspecify.annotations.NullMarked;
