/// Determines how many rounds the tests run, depending on the level of the test run.
@NullMarked
package dev.lockstep.effort;

import org.jspecify.annotations.NullMarked;
