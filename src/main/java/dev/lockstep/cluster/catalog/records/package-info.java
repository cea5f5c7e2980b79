/// Defines the commands in the log and the records in the catalog, and converts them to and from keys and bytes.
///
/// May use `catalog.store` and `wire`.
@NullMarked
package dev.lockstep.cluster.catalog.records;

import org.jspecify.annotations.NullMarked;
