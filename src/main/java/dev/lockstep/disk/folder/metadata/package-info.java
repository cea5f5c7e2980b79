/// The value types that describe a file or a file system: file type, stat data, directory entries, access control
/// lists, extended attributes and free space.
///
/// May use `linux`.
@NullMarked
package dev.lockstep.disk.folder.metadata;

import org.jspecify.annotations.NullMarked;
