/// Utilities for work that repeats or waits: background loops, polling, backoff and futures. Callers supply the
/// work or the condition, and the timing. They get back the result, or a [dev.lockstep.base.periodic.Defect] if a
/// background loop throws.
@NullMarked
package dev.lockstep.base.periodic;

import org.jspecify.annotations.NullMarked;
