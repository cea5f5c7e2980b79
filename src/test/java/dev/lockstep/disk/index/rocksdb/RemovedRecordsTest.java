package dev.lockstep.disk.index.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.index.IndexStore.Write;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;

/// Tests that a scan does not step over removed records outside its prefix. RocksDB's per-thread performance
/// counters measure the steps.
final class RemovedRecordsTest {
    private static final int RECORDS = 2000;

    @TempDir
    private Path home;

    @Test
    void prefixScanDoesNotReadTombstonesOutsideThePrefix() throws Exception {
        try (RocksIndexStore store = RocksIndexStore.open(home.resolve("index"));
                RocksDB counting = RocksDB.open(home.resolve("other").toString())) {
            for (int i = 0; i < RECORDS; i++) {
                store.write(List.of(new Write(key(i), key(i)), new Write(key(i), null)));
            }
            counting.setPerfLevel(PerfLevel.ENABLE_COUNT);
            PerfContext counts = counting.getPerfContext();
            counts.reset();
            for (int i = 0; i < RECORDS; i++) {
                store.scan(key(i), (_, _) -> true);
            }
            long skipped = counts.getInternalDeleteSkippedCount();
            counting.setPerfLevel(PerfLevel.DISABLE);
            assertThat(skipped).isBetween(1L, (long) RECORDS);
        }
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
