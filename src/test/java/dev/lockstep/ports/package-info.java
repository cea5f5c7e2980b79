/// Ports for the tests that listen on one.
@NullMarked
package dev.lockstep.ports;

import org.jspecify.annotations.NullMarked;
