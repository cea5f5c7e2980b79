package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds the backup copies of reverted files (see [UndoneFiles]) by digest. For each copy, the file
/// `undone-index/XX/DIGEST` in the state directory records the path of the copy and any base revision that the
/// copy depends on. Users may delete or modify a copy at any time, so callers must verify the digest of the bytes
/// that they read. Any thread may read the index. Writers synchronize on this object.
final class UndoneIndex {
    static final RelativePath DIRECTORY = RelativePath.of("undone-index");

    private static final RelativePath PART = DIRECTORY.child(Name.of("part"));
    private static final int RECORD_BYTES_MAX = 1 << 20;
    private static final int DIGEST_BYTES = Digest.of(Bytes.EMPTY).bytes().size();

    private final FolderRoot state;
    /// Whether the index directory exists. A node that has never reverted a file can skip all lookups.
    private volatile boolean isUsed;

    /// The backup copy of a local file version that was reverted.
    ///
    /// @param path the path of the copy in the state directory; the file may be longer than this version
    /// @param base the earlier revision to which bytes were appended, if the copy stores only the appended bytes;
    ///     null if the copy is complete
    record Copy(Content.File content, RelativePath path, Content.@Nullable File base) {
        long ownBytes() {
            return content.sizeBytes() - (base == null ? 0 : base.sizeBytes());
        }
    }

    UndoneIndex(FolderRoot state) throws IOException {
        this.state = state;
        this.isUsed = state.stat(DIRECTORY) != null;
    }

    /// Writes the index record for a backup copy. The record is durable when this method returns.
    void add(Copy copy) throws IOException {
        isUsed = true;
        RelativePath record = recordPath(copy.content().digest());
        UndoneFiles.makeDirectory(state, record.parent());
        state.unlinkIfThere(PART);
        try (FileHandle file = state.createExclusive(PART, 0600)) {
            file.write(encode(copy), 0);
            file.datasync();
        }
        state.rename(PART, state, record, RenameMode.REPLACE);
        state.fsyncDirectory(record.parent());
    }

    /// Returns the backup copy of the reverted file with this digest. Returns null if no such file was reverted,
    /// or if its copy was deleted.
    @Nullable
    Copy find(Digest digest) throws IOException {
        if (!isUsed || state.stat(recordPath(digest)) == null) {
            return null;
        }
        Copy copy;
        try (FileHandle file = state.openRead(recordPath(digest))) {
            long sizeBytes = Math.min(file.stamp().sizeBytes(), RECORD_BYTES_MAX);
            copy = decode(digest, new OpenFile(file, sizeBytes, null).first(sizeBytes));
        }
        Stamp stamp = copy == null ? null : state.stat(copy.path());
        return copy != null && stamp != null && stamp.kind() == Kind.FILE && stamp.sizeBytes() >= copy.ownBytes()
                ? copy
                : null;
    }

    /// Removes the index record for a digest if the backup copy no longer exists.
    void removeIfStale(Digest digest) throws IOException {
        if (find(digest) == null) {
            state.unlinkIfThere(recordPath(digest));
        }
    }

    /// Returns the subdirectories of `undone-index`, which contain the index records. There are at most 256.
    List<RelativePath> shards() throws IOException {
        return !isUsed || state.stat(DIRECTORY) == null
                ? List.of()
                : state.list(DIRECTORY).stream()
                        .filter(item -> item.kind() == Kind.DIRECTORY)
                        .map(item -> DIRECTORY.child(item.name()))
                        .toList();
    }

    List<Digest> digests(RelativePath shard) throws IOException {
        return state.list(shard).stream()
                .map(item -> item.name().toString())
                .filter(StoredFiles::isContentName)
                .map(Digest::parse)
                .toList();
    }

    private static RelativePath recordPath(Digest digest) {
        String name = digest.toString();
        return DIRECTORY.child(Name.of(name.substring(name.length() - 2))).child(Name.of(name));
    }

    /// Encodes an index record. The fields are the size of the content, the size of the base revision, the digest
    /// of the base revision, and the path of the copy. Without a base revision, its size is 0 and its digest is
    /// omitted.
    private static ByteBuffer encode(Copy copy) {
        Bytes path = copy.path().toBytes();
        Content.File base = copy.base();
        return ByteBuffer.allocate(2 * Long.BYTES + DIGEST_BYTES + path.size())
                .putLong(copy.content().sizeBytes())
                .putLong(base == null ? 0 : base.sizeBytes())
                .put((base == null ? Bytes.EMPTY : base.digest().bytes()).buffer())
                .put(path.buffer())
                .flip();
    }

    /// Decodes a record. Returns null if the record is damaged.
    private static @Nullable Copy decode(Digest digest, Bytes record) {
        ByteBuffer in = record.buffer();
        try {
            Content.File content = new Content.File(digest, in.getLong());
            long baseBytes = in.getLong();
            byte[] baseDigest = new byte[baseBytes == 0 ? 0 : DIGEST_BYTES];
            in.get(baseDigest);
            Content.File base = baseBytes == 0 ? null : new Content.File(new Digest(Bytes.wrap(baseDigest)), baseBytes);
            Copy copy = new Copy(content, RelativePath.of(Bytes.copyOf(in)), base);
            return copy.ownBytes() >= 0 && copy.path().startsWith(UndoneFiles.DIRECTORY) ? copy : null;
        } catch (BufferUnderflowException | IllegalArgumentException damaged) {
            return null;
        }
    }
}
