/// Parses the two rule files of a folder, which list the ignored paths and the generated files in the syntax of
/// gitignore(5). Produces a decision for each path, and warnings about rules that match nothing.
///
/// May use `folder` and `folder.metadata`.
@NullMarked
package dev.lockstep.disk.ignore;

import org.jspecify.annotations.NullMarked;
