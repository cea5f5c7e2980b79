package dev.lockstep.cluster.catalog.rocksdb;

import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/// An [OrderedStore] in RocksDB. Commits are written to a write-ahead log without an fsync. If only the process
/// is killed, no commit is lost, so the catalog is never older than the folder. A power loss can lose the commits
/// since the last flush. The node then replays these commits from the Raft log.
///
/// Each installed snapshot gets its own directory, called a *generation*. [Generations] tracks which one is
/// current.
public final class RocksStore implements OrderedStore {
    /// The number of records per write batch while a snapshot is being loaded.
    private static final int LOAD_BATCH_RECORDS = 1000;

    private final Generations generations;
    private volatile Generation generation;

    private RocksStore(Generations generations, Generation generation) {
        this.generations = generations;
        this.generation = generation;
    }

    /// Opens the store in `directory`, which is created if it is missing.
    ///
    /// @throws IOException if the disk fails, the store is damaged, or another process has it open
    public static RocksStore open(Path directory) throws IOException {
        return open(directory, false);
    }

    /// @param isAfterPowerLoss whether to open the database even if the end of its write-ahead log is damaged,
    ///     which loses the newest commits
    public static RocksStore open(Path directory, boolean isAfterPowerLoss) throws IOException {
        Generations generations = Generations.in(directory);
        NativeLibrary.load(directory);
        if (!generations.isFounded()) {
            Path first = generations.prepareFirst();
            Generation.create(first).retire();
            generations.makeCurrent(first);
        }
        Path current = generations.current();
        generations.removeAllBut(current);
        return new RocksStore(generations, Generation.open(current, isAfterPowerLoss));
    }

    @Override
    public Records records() {
        return generation.records();
    }

    @Override
    public void commit(Batch batch) {
        generation.write(batch.writes());
    }

    @Override
    public Pin pin() {
        return generation.pin();
    }

    @Override
    public Runnable prepareReplacement(Source source) throws IOException {
        Path next = generations.prepareNext();
        Generation replacement = Generation.create(next);
        boolean isReady = false;
        try {
            load(source, replacement);
            replacement.flush();
            generations.makeCurrent(next);
            isReady = true;
        } catch (UncheckedIOException failed) {
            throw new IOException("cannot replace the catalog in " + next, failed);
        } finally {
            if (!isReady) {
                replacement.retire();
            }
        }
        return () -> {
            Generation replaced = generation;
            generation = replacement;
            replaced.retire();
        };
    }

    private static void load(Source source, Generation into) throws IOException {
        Batch[] batch = {new Batch()};
        source.each((key, value) -> {
            batch[0].put(key, value);
            if (batch[0].writes().size() >= LOAD_BATCH_RECORDS) {
                into.load(batch[0].writes());
                batch[0] = new Batch();
            }
        });
        into.load(batch[0].writes());
    }

    @Override
    public void flush() throws IOException {
        generation.flush();
    }

    @Override
    public boolean purge() throws IOException, InterruptedException {
        Generation current = generation;
        generations.removeOlderThan(current.directory());
        return current.purge();
    }

    /// Closes the store without a flush, so commits since the last flush may be lost. Snapshots from [#pin]
    /// remain readable until they are closed.
    @Override
    public void close() {
        generation.retire();
    }
}
