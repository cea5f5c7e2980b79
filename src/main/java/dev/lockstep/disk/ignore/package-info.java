/// The two files of rules in a folder: which paths are ignored, and which are generated. In: their text, in the
/// syntax of gitignore(5). Out: a decision for each path, and warnings about rules that match nothing.
///
/// May use `folder` and `folder.metadata`.
@NullMarked
package dev.lockstep.disk.ignore;

import org.jspecify.annotations.NullMarked;
