/// Tests Lockstep as its users get it: installed from its package, viewed in a browser, and set up on servers
/// as the manual describes. Most of these tests run a script from `scripts/tests`.
@NullMarked
package dev.lockstep.acceptance;

import org.jspecify.annotations.NullMarked;
