/// The control loop of a folder. It turns local changes into proposals, and writes committed changes to the
/// folder.
@NullMarked
package dev.lockstep.replication;

import org.jspecify.annotations.NullMarked;
