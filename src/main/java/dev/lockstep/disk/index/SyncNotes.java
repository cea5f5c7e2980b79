package dev.lockstep.disk.index;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// Bookkeeping data that is saved in the folder index at each periodic sync of the file system. Unlike a change
/// to a file's index record, a change to this data does not make another sync necessary. Thread-safe.
public final class SyncNotes {
    private static final byte GENERATION = 'g';
    private static final byte[] WAITING = {'u'};

    private final IndexStore store;

    SyncNotes(IndexStore store) {
        this.store = store;
    }

    /// Returns the minimum value that a disk's generation counter must have. The node stores this growing counter
    /// on the disk, so a lower value means that the disk was restored to an older state. Returns 0 if the disk
    /// needs no counter.
    ///
    /// @param device the number of the disk, see [dev.lockstep.disk.folder.metadata.Stamp#device]
    /// @return empty if no periodic sync has been recorded for that disk yet
    public OptionalLong generation(long device) {
        byte[] value = store.get(FolderIndex.key(GENERATION, device));
        return value == null
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(value).getLong());
    }

    public void setGeneration(long device, long generation) {
        store.write(List.of(new IndexStore.Write(
                FolderIndex.key(GENERATION, device),
                ByteBuffer.allocate(Long.BYTES).putLong(generation).array())));
    }

    /// Durably saves the minimum generation counter for each of several disks. See [#generation].
    public void setGenerations(Map<Long, Long> byDevice) throws IOException {
        if (!byDevice.isEmpty()) {
            byDevice.forEach(this::setGeneration);
            store.sync();
        }
    }

    /// Returns the checksums of the local changes that were still uncommitted at the last periodic sync of the
    /// file system.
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
