/// Stores the records of the catalog on disk, by implementing [dev.lockstep.cluster.catalog.store.OrderedStore]
/// with RocksDB.
///
/// May use `catalog.store` and `state`.
@NullMarked
package dev.lockstep.cluster.catalog.rocksdb;

import org.jspecify.annotations.NullMarked;
