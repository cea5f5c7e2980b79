/// The values that describe a file or a file system: kind, stat data, access control lists and free space.
///
/// May use `linux`.
@NullMarked
package dev.lockstep.disk.folder.metadata;

import org.jspecify.annotations.NullMarked;
