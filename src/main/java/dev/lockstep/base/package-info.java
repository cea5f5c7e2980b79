/// Values, protocol messages and background loops, which all other layers use.
@NullMarked
package dev.lockstep.base;

import org.jspecify.annotations.NullMarked;
