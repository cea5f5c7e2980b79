/// A node's private directory: its locks, its small checked files and the record of the last run; also facts about
/// the operating system. In: a [dev.lockstep.disk.state.NodeHome]. Out: a locked directory.
///
/// May use `linux`.
@NullMarked
package dev.lockstep.disk.state;

import org.jspecify.annotations.NullMarked;
