/// Splits large file contents into chunks, so that only the changed chunks of an edited file are transferred.
///
/// May use `content.read`.
@NullMarked
package dev.lockstep.disk.content.chunks;

import org.jspecify.annotations.NullMarked;
