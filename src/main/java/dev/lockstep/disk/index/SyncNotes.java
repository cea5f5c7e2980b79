package dev.lockstep.disk.index;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// The notes that a sync point writes into the folder index beside the records. Writing them makes no further sync
/// point due. Thread-safe.
public final class SyncNotes {
    private static final byte GENERATION = 'g';
    private static final byte[] WAITING = {'u'};

    private final IndexStore store;

    SyncNotes(IndexStore store) {
        this.store = store;
    }

    /// The generation that a disk of the folder has at least; 0 if it need not have one.
    ///
    /// @param device see [dev.lockstep.disk.folder.metadata.Stamp#device]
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

    /// Like [#setGeneration] for several disks; durable on return.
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

    /// The checksums of the local changes that were not committed.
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
