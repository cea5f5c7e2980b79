/// Integration tests of whole clusters, run as users run them, with real processes, real folders and real kills.
/// The tests use the command line, the folders and the HTTP API, and check the documented behaviour from outside.
/// They use Lockstep's own classes only for constants, for setup and to embed nodes in the test's JVM.
@NullMarked
package dev.lockstep.it;

import org.jspecify.annotations.NullMarked;
