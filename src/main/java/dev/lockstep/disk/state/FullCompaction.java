package dev.lockstep.disk.state;

import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// Rewrites a RocksDB database in the state directory, so that its files contain only the current records.
public final class FullCompaction {
    private FullCompaction() {}

    /// @throws IOException if the disk has too little free space. A compaction that filled the disk would make RocksDB
    ///     refuse further writes
    public static void run(RocksDB database, Path directory) throws RocksDBException, IOException {
        long neededBytes = database.getLongProperty("rocksdb.total-sst-files-size")
                + 2 * database.getLongProperty("rocksdb.cur-size-all-mem-tables");
        if (directory.toFile().getUsableSpace() < neededBytes) {
            throw new IOException("compacting " + directory + " needs " + neededBytes + " bytes of free space");
        }
        // This also flushes the write-ahead log. By default, the files of the last level would be left as they are.
        try (CompactRangeOptions all = new CompactRangeOptions()
                .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)) {
            database.compactRange(database.getDefaultColumnFamily(), null, null, all);
        }
    }
}
