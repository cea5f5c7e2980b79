/// The folder index: for each file on this disk, the state that folder and catalog last had in common. In: records,
/// written when both agree or this node changes a file. Out: records by file, disk name, entry and content.
///
/// May use `folder.metadata` and `owners`.
@NullMarked
package dev.lockstep.disk.index;

import org.jspecify.annotations.NullMarked;
