/// Looks up the users and groups of this machine. Translates between the replicated names and permissions and the
/// numeric ids on the local disk, and decides whether a user may read or write a file. `Owners` reads an entry's
/// attributes, `Grants` sets them, and `Corrections` decides what to set again later. `Xattrs` does the same
/// translation for extended attributes.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.owners;

import org.jspecify.annotations.NullMarked;
