/// The commands in the log and the records in the catalog, with their keys and encodings.
///
/// May use `catalog.store` and `wire`.
@NullMarked
package dev.lockstep.cluster.catalog.records;

import org.jspecify.annotations.NullMarked;
