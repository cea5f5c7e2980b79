/// Checks that the code follows the design that ARCHITECTURE.md describes.
@NullMarked
package dev.lockstep.architecture;

import org.jspecify.annotations.NullMarked;
