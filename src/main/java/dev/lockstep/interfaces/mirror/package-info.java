/// Keeps a local directory equal to one directory of the folder, on a machine that is not a member. The input is
/// the listings, changes and contents of a [dev.lockstep.interfaces.mirror.MirrorSource]. The output is files.
/// This package has no threads and does not use the network, so the simulator runs it unchanged.
///
/// [dev.lockstep.interfaces.mirror.Mirror] describes the steps of an update.
///
/// May use `content.read`, `folder`, `folder.metadata`, `ignore` and `linux`.
@NullMarked
package dev.lockstep.interfaces.mirror;

import org.jspecify.annotations.NullMarked;
