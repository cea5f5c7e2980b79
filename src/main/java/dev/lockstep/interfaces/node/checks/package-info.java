/// Checks the folder on this machine: permissions, leases, ignore rules and the features of its file system.
///
/// May use `catalog`, `catalog.records`, `edit`, `folder`, `folder.metadata`, `ignore`, `order`, `owners` and
/// `verify`.
@NullMarked
package dev.lockstep.interfaces.node.checks;

import org.jspecify.annotations.NullMarked;
