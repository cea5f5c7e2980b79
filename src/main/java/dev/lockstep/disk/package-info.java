/// The layer that manages this machine's files: the folder, the folder index, stored file contents and the state
/// directory.
@NullMarked
package dev.lockstep.disk;

import org.jspecify.annotations.NullMarked;
