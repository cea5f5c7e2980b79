/// Implements `lockstep place`, which uses a bind mount to replicate a directory that is outside the folder.
/// Given a directory, the command merges its files with the cluster's files, mounts it into the folder, and adds
/// a line to fstab.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.health`, `cli.hooks`, `cli.text`, `members`,
/// `node.checks`, `node.status`, `query`, `state`, `verify` and `volumes`.
@NullMarked
package dev.lockstep.interfaces.cli.places;

import org.jspecify.annotations.NullMarked;
