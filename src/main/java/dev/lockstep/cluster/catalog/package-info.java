/// The catalog: the replicated tree of entries, with its history and journal. It receives commits from the log,
/// and returns the changed entries and the outcome of each change. `Rules` decides conflicts.
///
/// The rules are deterministic functions over a small ordered key-value store. No decision depends on the local
/// clock, disk, locale or threads, or on randomness, so every node reaches the same decisions.
///
/// May use `catalog.records`, `catalog.store`, `index`, `sqlite` and `wire`.
@NullMarked
package dev.lockstep.cluster.catalog;

import org.jspecify.annotations.NullMarked;
