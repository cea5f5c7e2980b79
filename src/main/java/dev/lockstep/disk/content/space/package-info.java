/// Reserves disk space for file contents before they are written, and reports writes that the disk refuses.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.content.space;

import org.jspecify.annotations.NullMarked;
