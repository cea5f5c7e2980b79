package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Converts a folder index from the format of the earliest builds to the current format.
///
/// The old format has one record for each catalog entry, and each record refers to its parent entry. The current
/// format has one record for each file on disk. Both formats store which revision of a file is in the folder. The
/// node therefore still knows which revision a local edit is based on, even if the edit was made before the
/// conversion.
final class LegacyIndex {
    private static final byte BY_ENTRY = 'e';
    /// The size of an encoded inode identity. The size of a stored value reveals the format of the folder index.
    /// In the current format, a `BY_ENTRY` key maps to an inode identity. In the old format, it maps to a whole
    /// record.
    private static final int INODE_BYTES = 4 * Long.BYTES;
    /// The old format encodes the kind of a file as an index into this list.
    private static final List<Kind> KINDS = List.of(Kind.SPECIAL, Kind.FILE, Kind.DIRECTORY, Kind.SYMLINK);
    private static final int DIRECTORIES_MAX = 10_000;

    private static final Logger log = LoggerFactory.getLogger(LegacyIndex.class);

    private final IndexStore store;
    private final FolderRoot folder;
    /// A cache of recently resolved directories. The value is null if the directory or one of its ancestors is
    /// missing from the old folder index.
    private final Map<EntryId, @Nullable Directory> directories = new HashMap<>();

    private LegacyIndex(IndexStore store, FolderRoot folder) {
        this.store = store;
        this.folder = folder;
    }

    private record Directory(RelativePath path, Inode inode) {}

    /// A decoded record of the old folder index format.
    ///
    /// @param isSettled whether unchanged stat data proves that the content of the file is unchanged
    private record Held(
            EntryId id,
            EntryId parent,
            Name name,
            Content content,
            Attributes attributes,
            Revision revision,
            Stamp stamp,
            boolean isSettled) {}

    static boolean isIn(IndexStore store) {
        boolean[] isOld = {false};
        store.scan(new byte[] {BY_ENTRY}, (_, value) -> {
            isOld[0] = value.length != INODE_BYTES;
            return false;
        });
        return isOld[0];
    }

    /// Converts all records of the old index and adds them to the new index.
    ///
    /// @param folder provides the group of each file, which the old records do not contain
    static void copy(IndexStore from, FolderRoot folder, FolderIndex to) {
        LegacyIndex old = new LegacyIndex(from, folder);
        from.scan(new byte[] {BY_ENTRY}, (_, value) -> {
            if (old.directories.size() > DIRECTORIES_MAX) {
                old.directories.clear();
            }
            old.directories.put(EntryId.ROOT, new Directory(RelativePath.ROOT, Inode.ROOT));
            IndexRecord record = old.record(decode(value));
            if (record != null) {
                to.put(record);
            }
            return true;
        });
    }

    /// Converts one folder index record from the old format to the current format.
    ///
    /// @return null if a parent directory has no record
    private @Nullable IndexRecord record(Held held) {
        Directory parent = directory(held.parent());
        if (parent == null) {
            return null;
        }
        DiskName diskName = new DiskName(parent.inode(), held.name());
        Stamp stamp = completed(held.stamp(), parent.path().child(held.name()));
        return new IndexRecord(
                held.id(),
                Inode.of(stamp, diskName),
                diskName,
                held.content(),
                held.revision(),
                held.attributes(),
                false,
                Optional.empty(),
                stamp,
                held.isSettled(),
                Writer.NONE,
                FileKind.PLAIN);
    }

    private @Nullable Directory directory(EntryId id) {
        if (directories.containsKey(id)) {
            return directories.get(id);
        }
        // After a power loss, the old index can contain a cycle of parent directories. Caching null first stops
        // the recursion in that case.
        directories.put(id, null);
        byte[] value = store.get(ByteBuffer.allocate(1 + Long.BYTES)
                .put(BY_ENTRY)
                .putLong(id.value())
                .array());
        if (value != null) {
            Held held = decode(value);
            IndexRecord record = record(held);
            Directory parent = directories.get(held.parent());
            if (record != null && parent != null) {
                directories.put(id, new Directory(parent.path().child(held.name()), record.inode()));
            }
        }
        return directories.get(id);
    }

    /// Returns the stat data of a record in the old folder index format. The group and the device are taken from
    /// the file on disk, because the old format stores no group and identifies devices differently.
    private Stamp completed(Stamp old, RelativePath path) {
        long device = 0;
        int group = 0;
        try {
            Stamp now = folder.stat(path);
            if (now != null && now.inode() == old.inode() && now.birthNanos() == old.birthNanos()) {
                device = now.device();
                group = now.group();
            }
        } catch (FolderException unreadable) {
            log.atDebug()
                    .addKeyValue("cause", unreadable.toString())
                    .log(
                            "a file could not be read while the folder index was upgraded, so the file's group is not recorded");
        }
        return new Stamp(
                old.kind(),
                device,
                old.inode(),
                old.birthNanos(),
                old.sizeBytes(),
                old.mtimeNanos(),
                old.ctimeNanos(),
                old.mode(),
                old.links(),
                old.owner(),
                group);
    }

    // --- decoding of the old format ---

    private static Held decode(byte[] encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        EntryId id = new EntryId(in.getLong());
        EntryId parent = new EntryId(in.getLong());
        Name name = new Name(bytes(in));
        Content content = content(in);
        Attributes attributes = new Attributes(in.getInt(), in.getLong());
        Revision revision = new Revision(in.getLong(), in.getInt());
        // The time of the last change and the conflict flag are skipped, because the catalog stores both.
        in.position(in.position() + Long.BYTES + Integer.BYTES + 1);
        Stamp stamp = new Stamp(
                KINDS.get(in.get()),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                0);
        boolean isSettled = in.hasRemaining() && in.get() == 1;
        return new Held(id, parent, name, content, attributes, revision, stamp, isSettled);
    }

    private static Content content(ByteBuffer in) {
        Kind kind = KINDS.get(in.get());
        Bytes bytes = bytes(in);
        long sizeBytes = in.getLong();
        return switch (kind) {
            case FILE -> new Content.File(new Digest(bytes), sizeBytes);
            case DIRECTORY -> new Content.Directory();
            case SYMLINK -> new Content.Symlink(bytes);
            case SPECIAL -> throw new IllegalStateException("the old folder index has a record for a special file");
        };
    }

    private static Bytes bytes(ByteBuffer in) {
        byte[] array = new byte[in.getShort()];
        in.get(array);
        return Bytes.wrap(array);
    }
}
