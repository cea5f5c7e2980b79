/// Reserves disk space for file contents before they are written, and reports writes that fail. The inputs are
/// the size of a file and the errors of the disk. The output is either a reservation or a `WriteRefused`
/// exception. `DiskReserve` holds space that the node can release when other programs have filled the disk.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.content.space;

import org.jspecify.annotations.NullMarked;
