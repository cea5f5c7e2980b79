/// Splits large file contents into chunks, so that only the changed chunks of an edited file are transferred. The
/// input is the bytes of a file, and the output is a list of chunk lengths and checksums.
///
/// May use `content.read`.
@NullMarked
package dev.lockstep.disk.content.chunks;

import org.jspecify.annotations.NullMarked;
