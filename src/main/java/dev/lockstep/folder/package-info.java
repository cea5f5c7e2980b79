/// One folder on this disk. In: relative paths (names are bytes). Out: stamps, listings, open files, and changes that
/// never follow a symlink.
///
/// May use `linux`.
@NullMarked
package dev.lockstep.folder;

import org.jspecify.annotations.NullMarked;
