/// Determines which long tests run, and with how many rounds, depending on the level of the test run.
@NullMarked
package dev.lockstep.effort;

import org.jspecify.annotations.NullMarked;
