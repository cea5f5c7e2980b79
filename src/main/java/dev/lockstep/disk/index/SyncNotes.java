package dev.lockstep.disk.index;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// The additional data that each sync point (a periodic sync of the file system) stores in the folder index.
/// Unlike writing a record, writing these notes does not make another sync point necessary. Thread-safe.
public final class SyncNotes {
    private static final byte GENERATION = 'g';
    private static final byte[] WAITING = {'u'};

    private final IndexStore store;

    SyncNotes(IndexStore store) {
        this.store = store;
    }

    /// Returns the minimum generation that a disk of the folder must have, or 0 if the disk does not need a
    /// generation. A disk with a lower generation has been restored to an older state.
    ///
    /// @param device the number of the disk, see [dev.lockstep.disk.folder.metadata.Stamp#device]
    /// @return empty if this index has never had a sync point on that disk
    public OptionalLong generation(long device) {
        byte[] value = store.get(key(device));
        return value == null
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(value).getLong());
    }

    public void setGeneration(long device, long generation) {
        store.write(List.of(new IndexStore.Write(
                key(device), ByteBuffer.allocate(Long.BYTES).putLong(generation).array())));
    }

    /// Like [#setGeneration], but for several disks, and makes the values durable.
    public void setGenerations(Map<Long, Long> byDevice) throws IOException {
        if (!byDevice.isEmpty()) {
            byDevice.forEach(this::setGeneration);
            store.sync();
        }
    }

    private static byte[] key(long device) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(GENERATION)
                .putLong(device)
                .array();
    }

    /// Returns the checksums of the local changes that were still waiting to be committed at the last sync point.
    public Set<Long> waiting() {
        Set<Long> checksums = new HashSet<>();
        byte[] value = store.get(WAITING);
        for (ByteBuffer in = ByteBuffer.wrap(value == null ? new byte[0] : value); in.hasRemaining(); ) {
            checksums.add(in.getLong());
        }
        return checksums;
    }

    public void setWaiting(Set<Long> checksums) {
        ByteBuffer value = ByteBuffer.allocate(checksums.size() * Long.BYTES);
        checksums.forEach(value::putLong);
        store.write(List.of(new IndexStore.Write(WAITING, checksums.isEmpty() ? null : value.array())));
    }
}
