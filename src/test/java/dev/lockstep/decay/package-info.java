/// Files that go bad, for tests of several packages.
@NullMarked
package dev.lockstep.decay;

import org.jspecify.annotations.NullMarked;
