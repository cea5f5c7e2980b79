/// Simulates silent corruption of files, for the tests of several packages.
@NullMarked
package dev.lockstep.decay;

import org.jspecify.annotations.NullMarked;
