/// Stores the records of the folder index in RocksDB, see [dev.lockstep.disk.index.IndexStore].
///
/// May use `index` and `state`.
@NullMarked
package dev.lockstep.disk.index.rocksdb;

import org.jspecify.annotations.NullMarked;
