/// The messages that nodes exchange and that the catalog stores. In: values, translated by the package that owns
/// them. Out: bytes. The owning packages check the fields.
///
/// The build generates the class `Wire`, which holds all messages, from `lockstep.proto`.
@NullMarked
package dev.lockstep.base.wire;

import org.jspecify.annotations.NullMarked;
