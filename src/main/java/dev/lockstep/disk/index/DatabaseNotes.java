package dev.lockstep.disk.index;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/// The *live* SQLite databases of the folder: those that are replicated as images. The content in the index record
/// of such a file is its image, not its bytes. Only the control loop changes the notes; any thread may read them.
public final class DatabaseNotes {
    private static final byte NOTE = 'd';
    private static final int BYTES_MAX = 128;

    private final IndexStore store;
    private final Map<Inode, Note> notes = new ConcurrentSkipListMap<>();

    /// @param proof a checksum of the last image and of the stat data that prove it, or 0
    /// @param placing a checksum of the image that this node has begun to write to the file, or 0
    /// @param placed the revision of that image
    public record Note(long proof, long placing, Revision placed, Optional<Fork> fork) {
        public static final Note NEW = new Note(0, 0, Revision.NONE, Optional.empty());

        public Note proving(long checksum) {
            return new Note(checksum, 0, Revision.NONE, fork);
        }

        public Note forked(Optional<Fork> other) {
            return new Note(proof, placing, placed, other);
        }
    }

    /// A database that has lost a conflict. The file keeps its name, and its images go to a conflict copy.
    ///
    /// @param revision the revision of the copy that has the file's last image
    /// @param divergedMillis when the winner first changed the common base, in milliseconds since 1970
    public record Fork(EntryId copy, Revision revision, long divergedMillis) {}

    DatabaseNotes(IndexStore store) {
        this.store = store;
        store.scan(new byte[] {NOTE}, (key, value) -> {
            ByteBuffer in = ByteBuffer.wrap(value);
            Note note = new Note(
                    in.getLong(),
                    in.getLong(),
                    revision(in),
                    in.hasRemaining()
                            ? Optional.of(new Fork(new EntryId(in.getLong()), revision(in), in.getLong()))
                            : Optional.empty());
            notes.put(RecordBytes.inode(ByteBuffer.wrap(key).position(1)), note);
            return true;
        });
    }

    public boolean contains(Inode file) {
        return notes.containsKey(file.withoutName());
    }

    public Set<Inode> all() {
        return Collections.unmodifiableSet(notes.keySet());
    }

    public Note of(Inode file) {
        return notes.getOrDefault(file.withoutName(), Note.NEW);
    }

    /// A fork ends when its index record gets a revision again.
    public Optional<Fork> fork(@Nullable IndexRecord record) {
        return record != null && record.revision().equals(Revision.NONE)
                ? of(record.inode()).fork()
                : Optional.empty();
    }

    public void put(Inode file, Note note) {
        ByteBuffer out = ByteBuffer.allocate(BYTES_MAX).putLong(note.proof()).putLong(note.placing());
        put(out, note.placed());
        note.fork()
                .ifPresent(fork ->
                        put(out.putLong(fork.copy().value()), fork.revision()).putLong(fork.divergedMillis()));
        notes.put(file.withoutName(), note);
        write(file, RecordBytes.written(out));
    }

    public void remove(Inode file) {
        notes.remove(file.withoutName());
        write(file, null);
    }

    /// Makes the notes and the written index records durable. Like a failed write, a failure ends the node.
    public void sync() {
        try {
            store.sync();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void write(Inode file, byte @Nullable [] value) {
        ByteBuffer key = ByteBuffer.allocate(1 + Inode.BYTES).put(NOTE);
        RecordBytes.put(key, file.withoutName());
        store.write(List.of(new IndexStore.Write(key.array(), value)));
    }

    private static Revision revision(ByteBuffer in) {
        return new Revision(in.getLong(), in.getInt());
    }

    private static ByteBuffer put(ByteBuffer out, Revision revision) {
        return out.putLong(revision.logIndex()).putInt(revision.position());
    }
}
