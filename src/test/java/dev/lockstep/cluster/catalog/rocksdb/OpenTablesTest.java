package dev.lockstep.cluster.catalog.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// Tests that RocksDB keeps its table files open, even if there are many. RocksDB reads the index of a table file
/// each time it opens the file. The test detects reopened files through RocksDB's per-thread counter of index
/// reads.
final class OpenTablesTest {
    private static final int TABLES = 50;

    @TempDir
    private Path home;

    @Test
    void readingTheCatalogDoesNotReopenRocksDbTableFiles() throws Exception {
        RocksDB.loadLibrary();
        Generation catalog = Generation.create(home.resolve("catalog"));
        try {
            for (int table = 0; table < TABLES; table++) {
                catalog.load(List.of(new OrderedStore.Write(Bytes.wrap(key(table)), Bytes.utf8("value"))));
                catalog.flush();
            }
            assertThat(reopenedTables(table -> catalog.records().get(Bytes.wrap(key(table)))))
                    .isZero();
        } finally {
            catalog.retire();
        }
    }

    @Test
    void readingTheFolderIndexDoesNotReopenRocksDbTableFiles() throws Exception {
        try (RocksIndexStore index = RocksIndexStore.open(home.resolve("index"))) {
            for (int table = 0; table < TABLES; table++) {
                index.write(List.of(new IndexStore.Write(key(table), key(table))));
                index.flush();
            }
            assertThat(reopenedTables(table -> index.get(key(table)))).isZero();
        }
    }

    /// Reads from every table twice, and counts the tables that the second round opens.
    private long reopenedTables(IntConsumer read) throws RocksDBException {
        IntStream.range(0, TABLES).forEach(read);
        try (RocksDB counting = RocksDB.open(home.resolve("other").toString())) {
            counting.setPerfLevel(PerfLevel.ENABLE_COUNT);
            PerfContext counts = counting.getPerfContext();
            counts.reset();
            IntStream.range(0, TABLES).forEach(read);
            long opened = counts.getIndexBlockReadCount();
            counting.setPerfLevel(PerfLevel.DISABLE);
            return opened;
        }
    }

    private static byte[] key(int table) {
        return new byte[] {(byte) table};
    }
}
