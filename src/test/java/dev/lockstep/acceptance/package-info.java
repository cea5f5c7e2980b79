/// Lockstep as its users get it: built from a checkout, installed from its packages, seen in a browser, and on the
/// servers of the manual. Each test runs a script of `scripts/tests`.
@NullMarked
package dev.lockstep.acceptance;

import org.jspecify.annotations.NullMarked;
