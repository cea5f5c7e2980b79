/// The folder index, which records for each local file the last state in which the folder and the catalog agreed.
/// A record is written when the two agree, or when this node changes a file. Records can be looked up by inode,
/// name, entry and content. The package also has temporary collections that spill from the heap into the index's
/// store.
///
/// May use `folder.metadata` and `owners`.
@NullMarked
package dev.lockstep.disk.index;

import org.jspecify.annotations.NullMarked;
