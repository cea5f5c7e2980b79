/// The protobuf messages that nodes exchange and that the catalog stores, and their conversion to and from bytes.
/// The packages that use a message are responsible for filling in and validating its fields.
///
/// The build generates the class `Wire`, which holds all these messages, from `lockstep.proto`. It generates the
/// class `Csi`, which holds the messages for Kubernetes, from `csi.proto`.
@NullMarked
package dev.lockstep.base.wire;

import org.jspecify.annotations.NullMarked;
