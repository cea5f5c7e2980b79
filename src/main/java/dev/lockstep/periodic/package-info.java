/// Background work that repeats. In: a round of work and its pauses. Out: a [dev.lockstep.periodic.Defect], if a
/// round throws.
@NullMarked
package dev.lockstep.periodic;

import org.jspecify.annotations.NullMarked;
