/// Stores the records of the catalog in RocksDB, see [dev.lockstep.catalog.OrderedStore].
///
/// May use `catalog` and `state`.
@NullMarked
package dev.lockstep.catalog.rocksdb;

import org.jspecify.annotations.NullMarked;
