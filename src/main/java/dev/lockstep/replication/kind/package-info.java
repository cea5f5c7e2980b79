/// Defines what the control loop asks of each kind of file. [FileKinds] selects the [Handling] that captures,
/// places and repairs a file, and [LiveFiles] covers the files that are captured on a schedule of their own. The
/// packages that scan, plan and write files use only these types, and do not know which kinds exist.
///
/// May use `catalog`, `content`, `folder`, `folder.metadata`, `index`, `order`, `reconcile` and `watch`.
@NullMarked
package dev.lockstep.replication.kind;

import org.jspecify.annotations.NullMarked;
