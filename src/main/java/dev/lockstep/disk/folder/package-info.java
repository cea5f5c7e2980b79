/// One folder on this disk. In: relative paths (names are bytes). Out: stamps, listings, open files, and changes that
/// never follow a symlink.
///
/// May use `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.folder;

import org.jspecify.annotations.NullMarked;
