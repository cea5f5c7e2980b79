/// `lockstep place`, which replicates a directory outside the folder by a bind mount. In: the directory. Out: its
/// files merged with those of the cluster, the mount, and a line in fstab.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.health`, `cli.hooks`, `cli.text`, `members`,
/// `node.checks`, `node.status`, `query`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.places;

import org.jspecify.annotations.NullMarked;
