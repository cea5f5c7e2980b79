/// The protobuf messages that nodes exchange and that the catalog stores, and their conversion to and from bytes.
/// Each package that uses a message converts its own values to that message and validates the fields.
///
/// The build generates the class `Wire`, which holds all these messages, from `lockstep.proto`. It generates the
/// class `Csi`, which holds the messages for Kubernetes, from `csi.proto`.
@NullMarked
package dev.lockstep.base.wire;

import org.jspecify.annotations.NullMarked;
