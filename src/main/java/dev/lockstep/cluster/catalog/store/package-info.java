/// The ordered key-value store that holds the catalog, with an implementation in memory.
@NullMarked
package dev.lockstep.cluster.catalog.store;

import org.jspecify.annotations.NullMarked;
