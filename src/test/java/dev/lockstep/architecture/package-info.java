/// Holds the code to the design that ARCHITECTURE.md describes.
@NullMarked
package dev.lockstep.architecture;

import org.jspecify.annotations.NullMarked;
