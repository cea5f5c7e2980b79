/// Reads and hashes a file content, whether it is in memory, in one file or in two parts. The input is a byte
/// array or an open file, and the output is an `OpenContent` that gives access to the bytes and their digest.
///
/// May use `folder` and `folder.metadata`.
@NullMarked
package dev.lockstep.disk.content.read;

import org.jspecify.annotations.NullMarked;
