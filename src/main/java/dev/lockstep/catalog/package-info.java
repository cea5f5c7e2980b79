/// The replicated tree of entries. In: commits. Out: applied entries and outcomes.
///
/// The rules are pure functions over a small ordered store. No decision depends on a clock, disk, randomness, locale
/// or thread, so every node decides the same.
///
/// May use `wire`, and `index` for the temporary collections of an earlier tree and for its cache.
@NullMarked
package dev.lockstep.catalog;

import org.jspecify.annotations.NullMarked;
