package dev.lockstep.disk.index.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.disk.index.IndexStore.Write;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RocksIndexStoreTest {
    private static final int READERS = 4;
    private static final int RECORDS = 1_000;

    @TempDir
    Path directory;

    /// Closing the database frees its native memory, so a thread that continued to read would crash the process.
    @Test
    void concurrentReadersGetAnExceptionWhenTheDatabaseIsClosed() throws IOException, InterruptedException {
        for (int round = 0; round < 20; round++) {
            RocksIndexStore store = RocksIndexStore.open(directory);
            for (int i = 0; i < RECORDS; i++) {
                store.write(List.of(new Write(key(i), new byte[100])));
            }
            CountDownLatch reading = new CountDownLatch(READERS);
            List<Throwable> ends = new ArrayList<>();
            List<Thread> readers = new ArrayList<>();
            for (int reader = 0; reader < READERS; reader++) {
                readers.add(Thread.ofPlatform().start(() -> {
                    try {
                        readUntilClosed(store, reading);
                    } catch (IllegalStateException closed) {
                        synchronized (ends) {
                            ends.add(closed);
                        }
                    }
                }));
            }
            reading.await();
            store.close();
            for (Thread reader : readers) {
                reader.join();
            }
            assertThat(ends).hasSize(READERS).allSatisfy(end -> assertThat(end).hasMessageContaining("is closed"));
            assertThatThrownBy(() -> store.get(key(1))).isInstanceOf(IllegalStateException.class);
        }
    }

    private static void readUntilClosed(RocksIndexStore store, CountDownLatch reading) {
        while (true) {
            store.scan(new byte[] {1}, (key, _) -> store.get(key) != null);
            store.getAll(List.of(key(1), key(RECORDS - 1)));
            reading.countDown();
        }
    }

    private static byte[] key(int number) {
        return new byte[] {1, (byte) (number >> 8), (byte) number};
    }
}
