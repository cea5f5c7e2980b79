/// Defines the ordered key-value store that holds the catalog. Also provides an in-memory implementation, and an
/// overlay for uncommitted writes.
@NullMarked
package dev.lockstep.cluster.catalog.store;

import org.jspecify.annotations.NullMarked;
