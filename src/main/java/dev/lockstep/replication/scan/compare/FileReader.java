package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads and hashes files. A result is one state of the file: its stamp is the same before and
/// after. Memory is bounded by one buffer per call, whatever the size of the file. Thread-safe.
///
/// @param inlineBytesMax files up to this size are returned with their bytes
record FileReader(FolderRoot root, int inlineBytesMax) {
    /// The most that one call reads into the Java heap. Direct buffers have a limit of their own, which many
    /// simultaneous reads would exceed.
    private static final int BUFFER_BYTES = 1 << 16;
    /// After so many bytes the stamp is checked, so that a file that is being written to is not read to its end.
    private static final long STRETCH_BYTES = 16L << 20;

    /// The content of a file that did not change while it was read.
    ///
    /// @param bytes the content itself, for small files
    /// @param prefixes those of the earlier contents that it continues
    record StableRead(Content.File content, Optional<Bytes> bytes, Stamp stamp, Set<Content> prefixes) {
        /// Whether programs may have appended to a large file while it was read.
        boolean isGrown() {
            return bytes.isEmpty() && isAnyPrefix(prefixes);
        }

        boolean isValidAt(Stamp now) {
            return now.isUnchangedSince(stamp) || (isGrown() && now.isLongerThan(stamp));
        }
    }

    /// A regular file that was found a moment ago.
    record Found(RelativePath path, Stamp stamp, EditedBytes passed) {}

    /// @param isUnhinted whether no event reported a change: then a program may be writing through a memory
    ///     mapping, and its later writes must change the stamp
    /// @param earlier contents that the file had, and may have grown from
    /// @return null if the file has changed since it was found
    @Nullable
    StableRead read(Found found, boolean isUnhinted, Set<Content> earlier) throws IOException {
        Stamp before = found.stamp();
        try (FileHandle file = root.openFound(found.path())) {
            StableRead read = before.sizeBytes() <= inlineBytesMax
                    ? readSmall(file, before, isUnhinted, shorter(earlier, before))
                    : readLarge(file, found, isUnhinted, shorter(earlier, before));
            Stamp after = file.stampWithLists();
            return read != null && read.isValidAt(after)
                    ? new StableRead(read.content(), read.bytes(), before.having(after.lists()), read.prefixes())
                    : null;
        }
    }

    /// Shortest first.
    private static List<Content.File> shorter(Set<Content> earlier, Stamp now) {
        return earlier.isEmpty()
                ? List.of()
                : earlier.stream()
                        .flatMap(one -> one instanceof Content.File file && file.sizeBytes() < now.sizeBytes()
                                ? Stream.of(file)
                                : Stream.empty())
                        .sorted(Comparator.comparingLong(Content.File::sizeBytes))
                        .toList();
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
                new Content.File(Digest.of(content), content.size()), Optional.of(content), stamp, prefixes);
    }

    /// @return null if the file is shorter
    static @Nullable Bytes readWhole(FileHandle file, int sizeBytes) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(sizeBytes);
        while (target.hasRemaining() && file.read(target, target.position()) > 0) {
            // Continue with the rest.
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
                boolean mayHaveGrown = !ahead.isEmpty() || isAnyPrefix(prefixes);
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
        return new StableRead(new Content.File(digest, stamp.sizeBytes()), Optional.empty(), stamp, prefixes);
    }
}
