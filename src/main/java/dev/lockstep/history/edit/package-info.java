/// Changes files for API requests: writes, copies, renames, deletes and restores files, and resolves conflicts.
/// This package turns each request into proposals. The catalog applies the same rules to these proposals as to
/// changes that are made directly in a folder.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `index`, `query`, `replica`
/// and `transfer`.
@NullMarked
package dev.lockstep.history.edit;

import org.jspecify.annotations.NullMarked;
