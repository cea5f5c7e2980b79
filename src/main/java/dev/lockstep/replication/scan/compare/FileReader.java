package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.Xattrs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads and hashes files. A result always describes one consistent state of a file, which is verified by
/// comparing the stat data before and after the read. Each call uses one buffer, regardless of the size of the
/// file. Thread-safe.
final class FileReader {
    /// The size of the read buffer. The buffer is on the Java heap, because many simultaneous reads would exceed
    /// the separate limit for direct buffers.
    private static final int BUFFER_BYTES = 1 << 16;
    /// The stat data is checked again after this many bytes, so that a read is aborted early if the file changes.
    private static final long STRETCH_BYTES = 16L << 20;

    private static final Comparator<Content.File> BY_SIZE = Comparator.comparingLong(Content.File::sizeBytes);

    private final FolderRoot root;
    private final Xattrs xattrs;
    private final int inlineBytesMax;

    /// The content of a file that did not change while it was being read.
    ///
    /// @param bytes the bytes of a small file; empty for a large file
    /// @param prefixes the earlier versions of the file that the current content starts with
    record StableRead(
            Content.File content, Optional<Bytes> bytes, Stamp stamp, Set<Content> prefixes, boolean mayGrow) {
        /// Returns whether this is a large file that has only grown. Further appends during the read do not
        /// invalidate such a result.
        boolean isGrown() {
            return bytes.isEmpty() && isAnyPrefix(prefixes);
        }

        boolean isValidAt(Stamp now) {
            return now.isUnchangedSince(stamp) || ((mayGrow || isGrown()) && now.isLongerThan(stamp));
        }
    }

    /// A regular file that the caller has just found at the path.
    record Found(RelativePath path, Stamp stamp, EditedBytes passed, boolean mayGrow) {}

    /// @param inlineBytesMax the maximum size of a file whose bytes are included in the result
    FileReader(FolderRoot root, Xattrs xattrs, int inlineBytesMax) {
        this.root = root;
        this.xattrs = xattrs;
        this.inlineBytesMax = inlineBytesMax;
    }

    /// Reads a file. Returns null if the file no longer matches the stat data in `found`.
    ///
    /// @param isUnhinted whether no event has reported a change. A program may then be writing through a memory
    ///     mapping, so this method ensures that later writes change the stat data.
    /// @param earlier earlier versions of the file; each is checked for being a prefix of the current content
    @Nullable
    StableRead read(Found found, boolean isUnhinted, Set<Content> earlier) throws IOException {
        Stamp before = found.stamp();
        try (FileHandle file = root.openFound(found.path())) {
            StableRead read = before.sizeBytes() <= inlineBytesMax
                    ? readSmall(file, before, isUnhinted, shorter(earlier, before))
                    : readLarge(file, found, isUnhinted, shorter(earlier, before));
            Stamp after = xattrs.stamp(file);
            return read != null && read.isValidAt(after)
                    ? new StableRead(
                            read.content(), read.bytes(), before.completedBy(after), read.prefixes(), read.mayGrow())
                    : null;
        }
    }

    /// Returns the earlier versions of the file that are shorter than the current version, shortest first.
    private static List<Content.File> shorter(Set<Content> earlier, Stamp now) {
        List<Content.File> shorter = new ArrayList<>();
        for (Content one : earlier) {
            if (one instanceof Content.File file && file.sizeBytes() < now.sizeBytes()) {
                shorter.add(file);
            }
        }
        shorter.sort(BY_SIZE);
        return shorter;
    }

    private static boolean isAnyPrefix(Set<Content> prefixes) {
        return prefixes.stream().anyMatch(one -> one instanceof Content.File file && file.sizeBytes() > 0);
    }

    private static @Nullable StableRead readSmall(
            FileHandle file, Stamp stamp, boolean isUnhinted, List<Content.File> shorter) throws IOException {
        if (isUnhinted) {
            file.exposeMappedWrites(0, stamp.sizeBytes());
        }
        Bytes content = readWhole(file, (int) stamp.sizeBytes());
        if (content == null) {
            return null;
        }
        Set<Content> prefixes = new HashSet<>();
        for (Content.File one : shorter) {
            if (Digest.of(content.slice(0, (int) one.sizeBytes())).equals(one.digest())) {
                prefixes.add(one);
            }
        }
        return new StableRead(
                new Content.File(Digest.of(content), content.size()), Optional.of(content), stamp, prefixes, false);
    }

    /// Reads `sizeBytes` bytes from the start of the file, or returns null if the file is shorter.
    static @Nullable Bytes readWhole(FileHandle file, int sizeBytes) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(sizeBytes);
        while (target.hasRemaining() && file.read(target, target.position()) > 0) {
            // A read may return fewer bytes than requested, so repeat until the buffer is full.
        }
        return target.hasRemaining() ? null : Bytes.wrap(target.array());
    }

    private static @Nullable StableRead readLarge(
            FileHandle file, Found found, boolean isUnhinted, List<Content.File> shorter) throws IOException {
        Stamp stamp = found.stamp();
        if (isUnhinted) {
            file.beginToSync();
        }
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, stamp.sizeBytes()));
        Deque<Content.File> ahead = new ArrayDeque<>(shorter);
        Set<Content> prefixes = new HashSet<>();
        MessageDigest digester = Digest.digester();

        for (long offset = 0; offset < stamp.sizeBytes(); ) {
            while (!ahead.isEmpty() && ahead.getFirst().sizeBytes() == offset) {
                Content.File one = ahead.removeFirst();
                if (Digest.finish(Digest.continuing(digester)).equals(one.digest())) {
                    prefixes.add(one);
                }
            }
            if (offset % STRETCH_BYTES == 0) {
                Stamp now = offset == 0 ? stamp : file.stamp();
                boolean mayHaveGrown = found.mayGrow() || !ahead.isEmpty() || isAnyPrefix(prefixes);
                if (!now.isUnchangedSince(stamp) && !(mayHaveGrown && now.isLongerThan(stamp))) {
                    return null;
                }
                if (isUnhinted) {
                    file.exposeMappedWrites(offset, STRETCH_BYTES);
                }
            }
            long left = (ahead.isEmpty() ? stamp.sizeBytes() : ahead.getFirst().sizeBytes()) - offset;
            int got =
                    file.read(buffer.clear().limit((int) Math.min(left, BUFFER_BYTES - offset % BUFFER_BYTES)), offset);
            if (got < 0) {
                return null;
            }
            digester.update(buffer.flip());
            found.passed().bytes().accept(buffer.flip());
            offset += got;
        }
        Digest digest = Digest.finish(digester);
        found.passed().end().accept(digest);
        return new StableRead(
                new Content.File(digest, stamp.sizeBytes()), Optional.empty(), stamp, prefixes, found.mayGrow());
    }
}
