/// Supports `./test --benchmark`, which prints figures that depend on the speed of the machine beside their goals.
@NullMarked
package dev.lockstep.benchmark;

import org.jspecify.annotations.NullMarked;
