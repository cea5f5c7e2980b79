/// The tests of packages and platforms that `./test --release` runs. `./test --all` and `mvn verify` leave them out.
@NullMarked
package dev.lockstep.release;

import org.jspecify.annotations.NullMarked;
