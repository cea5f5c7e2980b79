/// Stores the records of the folder index in RocksDB, see [dev.lockstep.index.IndexStore].
///
/// May use `index`.
@NullMarked
package dev.lockstep.index.rocksdb;

import org.jspecify.annotations.NullMarked;
