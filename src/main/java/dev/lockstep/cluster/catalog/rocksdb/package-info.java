/// Stores the records of the catalog in RocksDB, see [dev.lockstep.cluster.catalog.store.OrderedStore].
///
/// May use `catalog.store` and `state`.
@NullMarked
package dev.lockstep.cluster.catalog.rocksdb;

import org.jspecify.annotations.NullMarked;
