/// Allocates free TCP ports for tests.
@NullMarked
package dev.lockstep.ports;

import org.jspecify.annotations.NullMarked;
