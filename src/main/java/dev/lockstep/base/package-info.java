/// The lowest layer: value types, error codes, protocol messages, background loops and fail points, which all other
/// layers use.
@NullMarked
package dev.lockstep.base;

import org.jspecify.annotations.NullMarked;
