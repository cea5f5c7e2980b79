/// Watches a folder, and reports the paths that may have changed. In: inotify events. Out: [Hint] values. This
/// package never reads the content of a file.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.replication.watch;

import org.jspecify.annotations.NullMarked;
