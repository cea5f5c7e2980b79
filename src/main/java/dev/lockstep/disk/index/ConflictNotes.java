package dev.lockstep.disk.index;

import dev.lockstep.base.model.ConflictCause;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Records the outdated conflict copies that this node is deleting, so that the deletions can be repeated after a
/// crash. Thread-safe.
public final class ConflictNotes {
    private static final byte COPY = 'k';

    private final IndexStore store;

    ConflictNotes(IndexStore store) {
        this.store = store;
    }

    public Map<EntryId, ConflictCause> all() {
        Map<EntryId, ConflictCause> causes = new LinkedHashMap<>();
        store.scan(new byte[] {COPY}, (key, value) -> {
            ByteBuffer in = ByteBuffer.wrap(value);
            causes.put(
                    new EntryId(ByteBuffer.wrap(key).getLong(1)),
                    new ConflictCause(new EntryId(in.getLong()), new Revision(in.getLong(), in.getInt())));
            return true;
        });
        return causes;
    }

    public void put(EntryId copy, ConflictCause cause) {
        ByteBuffer value = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES)
                .putLong(cause.file().value())
                .putLong(cause.base().logIndex())
                .putInt(cause.base().position());
        store.write(List.of(new IndexStore.Write(FolderIndex.key(COPY, copy.value()), value.array())));
    }

    public void remove(EntryId copy) {
        store.write(List.of(new IndexStore.Write(FolderIndex.key(COPY, copy.value()), null)));
    }
}
