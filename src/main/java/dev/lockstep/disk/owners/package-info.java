/// The users and groups of this machine. In: names and permissions as the cluster has them. Out: the numbers that
/// this disk stores, and whether a user may read or write a file.
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.owners;

import org.jspecify.annotations.NullMarked;
