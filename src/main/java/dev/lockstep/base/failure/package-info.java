/// Describes failures. In: exceptions. Out: a code for programs, and a message for people.
/// It also has the callback types for operations that may fail.
@NullMarked
package dev.lockstep.base.failure;

import org.jspecify.annotations.NullMarked;
