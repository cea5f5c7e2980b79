/// The value types that all packages share, mostly records and sealed interfaces. The package also defines the
/// exception for an unusable state directory. It does not use the clock, the disk, the network or threads.
///
/// Values that are compared many times for each file have handwritten `equals` and `hashCode` methods. The
/// generated methods of records are slow under the JVM's quick compiler (C1), which runs them through chains of
/// method handles.
@NullMarked
package dev.lockstep.base.model;

import org.jspecify.annotations.NullMarked;
