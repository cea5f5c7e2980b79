/// The replicated tree of entries. In: commits. Out: applied entries and outcomes.
///
/// The rules are pure functions over a small ordered store. No decision depends on a clock, disk, randomness, locale
/// or thread, so every node decides the same.
///
/// May use `catalog.records`, `catalog.store`, `index` and `wire`.
@NullMarked
package dev.lockstep.cluster.catalog;

import org.jspecify.annotations.NullMarked;
