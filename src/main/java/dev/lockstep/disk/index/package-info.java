/// The folder index, a local database that describes each file as it was when it last matched the cluster's
/// catalog. A record is written when a file matches the catalog, or when this node changes the file. Records can
/// be looked up by inode, name, entry and content. The package also has temporary collections that spill from the
/// heap into the same database.
///
/// May use `folder.metadata` and `owners`.
@NullMarked
package dev.lockstep.disk.index;

import org.jspecify.annotations.NullMarked;
