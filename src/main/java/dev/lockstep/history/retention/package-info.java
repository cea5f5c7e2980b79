/// Keeps, repairs and prunes the contents of old file versions. This package reads the catalog, and asks which
/// contents each server has. It then copies each content to a majority of the servers (anti-entropy), and prunes
/// the contents that exceed the retention limits. Pruning only frees disk space. To remove a version from all
/// members and from the log, see the package `erase`. `MarkNotes` tells the catalog which versions have a mark.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `content.space`, `index`, `order`,
/// `query`, `replica` and `transfer`.
@NullMarked
package dev.lockstep.history.retention;

import org.jspecify.annotations.NullMarked;
