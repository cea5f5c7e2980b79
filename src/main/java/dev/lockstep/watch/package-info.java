/// Receives events of the operating system and reports where a folder may have changed. In: nothing. Out:
/// [dev.lockstep.watch.Hint]s. Reads no file contents.
///
/// May use `folder` and `linux`.
@NullMarked
package dev.lockstep.watch;

import org.jspecify.annotations.NullMarked;
