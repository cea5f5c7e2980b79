package dev.lockstep.disk.state;

import dev.lockstep.base.text.Words;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksObject;
import org.rocksdb.Status;
import org.rocksdb.WALRecoveryMode;

/// An open RocksDB database in the state directory, with the settings that the catalog and the folder index share.
public final class RocksDatabase {
    private static final long CACHE_BYTES = 8 << 20;
    private static final long WRITE_BUFFER_BYTES = 8 << 20;
    private static final int WRITE_BUFFERS_MAX = 2;
    private static final long PREALLOCATING_FREE_BYTES_MIN = 64L << 20;
    private static final int BLOOM_BITS_PER_KEY = 10;
    private static final double WRITE_BUFFER_BLOOM_SHARE = 0.02;

    private final Path directory;
    private final Options options;
    private final LRUCache cache = new LRUCache(CACHE_BYTES);
    private final BloomFilter bloom = new BloomFilter(BLOOM_BITS_PER_KEY);
    private final RocksDB database;

    /// Signals that the files of a database are damaged, as opposed to a temporary failure of the disk.
    public static final class DamagedStore extends IOException {
        public DamagedStore(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /// Opens and verifies a database.
    ///
    /// @param own the caller's further settings, which are closed with the database
    /// @param isAfterPowerLoss whether to tolerate damage in the write-ahead log, which loses the newest records
    /// @param label begins an error message
    public RocksDatabase(Path directory, Options own, boolean isAfterPowerLoss, String label) throws IOException {
        this.directory = directory;
        this.options = own.setParanoidChecks(true)
                .setWalRecoveryMode(
                        isAfterPowerLoss
                                ? WALRecoveryMode.PointInTimeRecovery
                                : WALRecoveryMode.TolerateCorruptedTailRecords)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                // The Bloom filter of a large table does not fit into the block cache, and is kept outside it.
                .setTableFormatConfig(
                        new BlockBasedTableConfig().setBlockCache(cache).setFilterPolicy(bloom))
                .setWriteBufferSize(WRITE_BUFFER_BYTES)
                // Most lookups for a new file find nothing. This filter answers them without searching the write
                // buffer.
                .setMemtableWholeKeyFiltering(true)
                .setMemtablePrefixBloomSizeRatio(WRITE_BUFFER_BLOOM_SHARE)
                .setMaxWriteBufferNumber(WRITE_BUFFERS_MAX)
                .setMaxTotalWalSize(WRITE_BUFFERS_MAX * WRITE_BUFFER_BYTES)
                // By default, RocksDB divides the limit on open files among 64 cache shards. The few tables of a
                // shard then evict each other, and a read has to reload a table's index and Bloom filter.
                .setTableCacheNumshardbits(0)
                // Preallocation lets writes continue when another program fills the disk. On a disk that is nearly
                // full already, it would take the space that the node needs to start.
                .setAllowFAllocate(directory.toFile().getUsableSpace() >= PREALLOCATING_FREE_BYTES_MIN)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2);
        RocksDB opened = null;
        try {
            opened = RocksDB.open(options, directory.toString());
            opened.verifyChecksum();
        } catch (RocksDBException failed) {
            close(opened);
            String message = label + " " + directory + ": " + failed.getMessage();
            throw isDamage(failed) ? new DamagedStore(message, failed) : new IOException(message, failed);
        }
        this.database = opened;
    }

    private static boolean isDamage(RocksDBException failed) {
        return failed.getStatus() != null
                && switch (failed.getStatus().getCode()) {
                    case Corruption, NotFound, InvalidArgument, NotSupported -> true;
                    // A missing file has the subcode `kPathNotFound`, which the Java binding maps to `Undefined`.
                    // Other I/O errors have the subcode `None`, or one that the binding names.
                    case IOError -> failed.getStatus().getSubCode() == Status.SubCode.Undefined;
                    default -> false;
                };
    }

    public RocksDB api() {
        return database;
    }

    /// Rewrites the files, so that they contain only the current records.
    ///
    /// @throws IOException if the disk has too little free space. A compaction that filled the disk would make
    ///     RocksDB refuse further writes
    public void compact() throws RocksDBException, IOException {
        long neededBytes = database.getLongProperty("rocksdb.total-sst-files-size")
                + 2 * database.getLongProperty("rocksdb.cur-size-all-mem-tables");
        if (directory.toFile().getUsableSpace() < neededBytes) {
            throw new IOException("compacting " + directory + " needs " + Words.bytes(neededBytes) + " of free space");
        }
        // This also flushes the write-ahead log. By default, the files of the last level would be left as they are.
        try (CompactRangeOptions all = new CompactRangeOptions()
                .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)) {
            database.compactRange(database.getDefaultColumnFamily(), null, null, all);
        }
    }

    public void close() {
        close(database);
    }

    private void close(@Nullable RocksDB opened) {
        Stream.of(opened, options, bloom, cache).filter(Objects::nonNull).forEach(RocksObject::close);
    }
}
