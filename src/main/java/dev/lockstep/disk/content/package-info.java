/// Contents on this node: staged (received whole, durable, not yet placed), history (displaced by a newer revision),
/// or at their path in the folder. In: bytes and displaced files. Out: contents by digest.
///
/// May use `content.chunks`, `content.read`, `content.space`, `folder`, `folder.metadata`, `index`, `linux` and
/// `owners`.
@NullMarked
package dev.lockstep.disk.content;

import org.jspecify.annotations.NullMarked;
