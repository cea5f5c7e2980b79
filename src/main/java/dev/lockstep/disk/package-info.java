/// The files of this machine: the folder, the folder index, stored file contents and the state directory.
@NullMarked
package dev.lockstep.disk;

import org.jspecify.annotations.NullMarked;
