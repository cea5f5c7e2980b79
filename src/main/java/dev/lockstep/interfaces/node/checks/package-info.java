/// Checks the folder on this machine: permissions, file leases, ignore rules and the features of its file system.
/// The inputs are paths and local users. The outputs are access decisions, warnings and explanations for the
/// user.
///
/// May use `catalog`, `catalog.records`, `edit`, `folder`, `folder.metadata`, `ignore`, `order`, `owners`,
/// `scan.observed` and `verify`.
@NullMarked
package dev.lockstep.interfaces.node.checks;

import org.jspecify.annotations.NullMarked;
