/// Receives events of the operating system and reports where a folder may have changed. In: nothing. Out:
/// [dev.lockstep.replication.watch.Hint]s. Reads no file contents.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.replication.watch;

import org.jspecify.annotations.NullMarked;
