/// Turns numbers, sizes and durations into text for people. Every package may use it, and it uses no other.
@NullMarked
package dev.lockstep.base.text;

import org.jspecify.annotations.NullMarked;
