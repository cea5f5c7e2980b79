package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.disk.index.IndexStore.Write;
import dev.lockstep.disk.index.PlainIndexStore;
import java.io.IOException;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// A wrapper around a machine's folder index, through which the simulator can kill the node's process just before
/// any write to the index.
final class DyingIndexStore implements PlainIndexStore {
    private final SimulatedProcess process;
    private final IndexStore records;

    DyingIndexStore(SimulatedProcess process, IndexStore records) {
        this.process = process;
        this.records = records;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return records.get(key);
    }

    @Override
    public void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        records.scan(prefix, first, visitor);
    }

    @Override
    public void write(List<Write> writes) {
        process.changes("index", RelativePath.ROOT);
        records.write(writes);
    }

    @Override
    public void sync() throws IOException {
        records.sync();
    }

    @Override
    public void close() {}
}
