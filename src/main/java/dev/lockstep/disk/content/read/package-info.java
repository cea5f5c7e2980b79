/// Reads and hashes a file content, whether it is in memory, in one file or in two parts.
///
/// May use `folder` and `folder.metadata`.
@NullMarked
package dev.lockstep.disk.content.read;

import org.jspecify.annotations.NullMarked;
