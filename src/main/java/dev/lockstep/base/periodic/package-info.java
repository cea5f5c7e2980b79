/// Work that repeats or waits: background loops, polling, backoff and futures. In: a round of work or a condition,
/// and the times. Out: the result, or a [dev.lockstep.base.periodic.Defect] if a loop's round throws.
@NullMarked
package dev.lockstep.base.periodic;

import org.jspecify.annotations.NullMarked;
