/// Provides access to the files of one folder on the local disk. Callers pass relative paths, whose names are raw
/// bytes. They get back stat data, directory listings, open files and inotify events. No operation follows a
/// symlink.
///
/// May use `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.folder;

import org.jspecify.annotations.NullMarked;
