package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps private copies of files that grow by appending, such as log files. This applies only to files that are
/// too large to be embedded in the Raft log.
///
/// A new revision is stored by appending the new bytes to the copy. Only the new bytes have to be hashed, because
/// the hash state of the previous revision is saved. Every revision is a prefix of the copy (see [Prefixes]), so
/// the revisions survive even if an application overwrites the file in the folder. After a restart, the node
/// makes new copies. Thread-safe.
public final class GrowingCopies {
    /// The maximum number of bytes that are appended to a file in the folder in one step.
    private static final int STEP_BYTES = 4 << 20;
    /// The maximum number of intermediate hash states that are saved for one private copy. This limits memory use
    /// if the private copy is far ahead of the file in the folder.
    private static final int STOPS_MAX = 4096;
    /// The maximum number of growing files whose private copies this class keeps extending. If there are more,
    /// the least recently used copy stops growing, but remains in the history.
    private static final int COPIES_MAX = 1024;
    private static final int SAMPLE_BYTES = 4096;
    private static final ByteBuffer HOLE =
            ByteBuffer.allocate(OpenContent.COMPARE_BYTES).asReadOnlyBuffer();

    private final Optional<OuterHistory> outer;
    private final FolderRoot folder;
    private final FolderIndex index;
    private final Prefixes prefixes;
    private final Reservations reservations;
    private final Supplier<Location> partNames;
    private final SequencedMap<EntryId, Growing> growing = new LinkedHashMap<>(16, 0.75f, true);

    /// The read lock is held while a copy grows, and the write lock is held while copies are truncated.
    private final ReadWriteLock resizing = new ReentrantReadWriteLock();

    /// Reads byte ranges of the new revision.
    @FunctionalInterface
    public interface Source {
        void read(long from, long to, OpenContent.Sink sink) throws IOException;
    }

    /// A range of bytes to append to a file in the folder.
    ///
    /// @param reached the content that the file has after `bytes` were appended
    public record Tail(ByteBuffer bytes, Content.File reached) {}

    /// The private copy of one growing file.
    ///
    /// @param stops maps a length to the hash state after that many bytes. Each append to the file in the folder
    ///     ends at one of these lengths. The map is not modified once other threads can see the copy
    private record Copy(Location file, NavigableMap<Long, MessageDigest> stops) {
        boolean has(Content.File content) {
            MessageDigest stop = stops.get(content.sizeBytes());
            return stop != null && Digest.finish(Digest.continuing(stop)).equals(content.digest());
        }
    }

    /// A reference to the current private copy of one file. Threads that extend the copy synchronize on this
    /// object. Threads that only read the copy do not lock.
    private static final class Growing {
        private volatile @Nullable Copy copy;
    }

    GrowingCopies(
            Optional<OuterHistory> outer,
            FolderRoot folder,
            FolderIndex index,
            Prefixes prefixes,
            Reservations reservations,
            Supplier<Location> partNames) {
        this.outer = outer;
        this.folder = folder;
        this.index = index;
        this.prefixes = prefixes;
        this.reservations = reservations;
        this.partNames = partNames;
    }

    // --- staging ---

    /// Returns whether the private copy of the file at this path already contains this revision.
    public boolean has(Content.File content, RelativePath path) throws IOException {
        IndexRecord record = index.at(path);
        Copy copy = record == null ? null : copy(record.id());
        return copy != null && copy.has(content) && prefixes.has(content.digest());
    }

    /// Durably stores a new revision that only appends bytes to the file at `path`. This can take a long time.
    ///
    /// @return false if the new revision does not begin with the current revision, or if any step fails. The
    ///     caller must then store the whole content in the usual way
    public boolean stage(Content.File content, RelativePath path, Source source) {
        IndexRecord record = content.sizeBytes() > Limits.INLINE_BYTES_MAX ? index.at(path) : null;
        if (record == null
                || !(record.content() instanceof Content.File base)
                || base.sizeBytes() == 0
                || base.sizeBytes() >= content.sizeBytes()) {
            return false;
        }
        Growing one = growing(record.id());
        synchronized (one) {
            resizing.readLock().lock();

            // Twice the space is reserved, because the new bytes are written to the copy and later to the folder.
            try (var _ = reservations.pruning().add(2 * (content.sizeBytes() - base.sizeBytes()))) {
                Copy copy = one.copy;
                Copy longer = copy != null && copy.has(base) ? extend(copy, base, content, source) : null;
                longer = longer != null ? longer : begin(path, base, content, source);
                one.copy = longer != null ? longer : copy;
                return longer != null;
            } catch (IOException failed) {
                return false;
            } finally {
                resizing.readLock().unlock();
            }
        }
    }

    /// Truncates the private copies, to remove trailing bytes that no remaining revision needs. First waits until
    /// no copy is being extended.
    void trim() throws IOException {
        resizing.writeLock().lock();
        try {
            prefixes.trim();
        } finally {
            resizing.writeLock().unlock();
        }
    }

    /// Appends the new bytes to an existing copy. Returns null if the new revision does not begin with the bytes
    /// of the copy.
    private @Nullable Copy extend(Copy copy, Content.File base, Content.File content, Source source)
            throws IOException {
        Copy longer = new Copy(copy.file(), new TreeMap<>(copy.stops().tailMap(base.sizeBytes(), true)));
        long end = longer.stops().lastKey();
        Stamp stamp = copy.file().root().stat(copy.file().path());
        if (stamp == null || stamp.sizeBytes() != end || end > content.sizeBytes()) {
            return null;
        }
        boolean isOuter =
                outer.isPresent() && copy.file().directory().equals(outer.get().directory());
        if (isOuter && !fitsOutside(content.sizeBytes() - end)) {
            return null;
        }
        try (FileHandle file = copy.file().root().openAppend(copy.file().path())) {
            if (!seemsContinued(file, end, source)) {
                return null;
            }
            append(file, longer, content, source);
        }
        var _ = prefixes.add(copy.file(), stamp, List.of(content));
        return longer;
    }

    /// Starts a new private copy: copies the file from the folder, and appends the new bytes. Returns null if the
    /// new revision does not begin with the bytes of the file in the folder.
    private @Nullable Copy begin(RelativePath path, Content.File base, Content.File content, Source source)
            throws IOException {
        Location inner = partNames.get();
        try (FileHandle original = folder.openRead(path)) {
            if (!seemsContinued(original, base.sizeBytes(), source)) {
                return null;
            }
            // A shared file is never moved, because it grows. It therefore begins in the outer history if it fits.
            boolean isOuter = fitsOutside(original.dataBytes() + content.sizeBytes() - base.sizeBytes());
            Location part = isOuter ? outer.orElseThrow().part(inner.path().name()) : inner;
            try (var _ = reservations.pruning().add(isOuter ? 0 : original.dataBytes());
                    FileHandle file = part.root().createExclusive(part.path(), 0600)) {
                long _ = original.copyTo(file, base.sizeBytes());
                MessageDigest digester = Digest.digester();
                new OpenFile(file, base.sizeBytes(), null).read(0, base.sizeBytes(), digester::update);
                Copy copy = new Copy(part, new TreeMap<>(Map.of(base.sizeBytes(), digester)));
                if (!copy.has(base)) {
                    return null;
                }
                append(file, copy, content, source);
                return new Copy(prefixes.add(part, file.stamp(), List.of(base, content)), copy.stops());
            } finally {
                part.root().unlinkIfThere(part.path());
            }
        }
    }

    private boolean fitsOutside(long bytes) throws IOException {
        return outer.isPresent() && outer.get().tryToTake(bytes);
    }

    /// Quickly estimates whether `source` begins with the bytes of `file`. Only a sample at the start and a
    /// sample at the end of the file are compared. Most edits other than appends change one of these samples.
    private static boolean seemsContinued(FileHandle file, long sizeBytes, Source source) throws IOException {
        int length = (int) Math.min(SAMPLE_BYTES, sizeBytes);
        for (long from : new long[] {sizeBytes - length, 0}) {
            ByteBuffer own = ByteBuffer.allocate(length);
            ByteBuffer other = ByteBuffer.allocate(length);
            new OpenFile(file, sizeBytes, null).read(own, from);
            source.read(from, from + length, other::put);
            if (!own.flip().equals(other.flip())) {
                return false;
            }
        }
        return true;
    }

    /// Appends the bytes of `content` that `file` does not have yet, and saves intermediate hash states in
    /// `copy`. The file is durable when this method returns. After an error, the file is truncated to its
    /// previous size.
    private static void append(FileHandle file, Copy copy, Content.File content, Source source) throws IOException {
        long end = copy.stops().lastKey();
        if (copy.stops().size() + (content.sizeBytes() - end) / STEP_BYTES > STOPS_MAX) {
            throw new IOException("the file has grown by too many bytes to be staged by appending; the digest is "
                    + content.digest());
        }
        MessageDigest digester = Digest.continuing(copy.stops().lastEntry().getValue());
        long[] size = {end};
        try {
            source.read(end, content.sizeBytes(), bytes -> {
                while (bytes.hasRemaining()) {
                    int length = (int) Math.min(bytes.remaining(), HOLE.capacity() - size[0] % HOLE.capacity());
                    ByteBuffer block = bytes.slice(bytes.position(), length);
                    if (block.equals(HOLE)) {
                        throw new IOException(
                                "a sparse file is not staged by appending, because that would fill its holes; the digest is "
                                        + content.digest());
                    }
                    digester.update(block.duplicate());
                    file.write(block, size[0]);
                    bytes.position(bytes.position() + length);
                    size[0] += length;
                    if (size[0] % STEP_BYTES == 0 || size[0] == content.sizeBytes()) {
                        copy.stops().put(size[0], Digest.continuing(digester));
                    }
                }
            });
            if (!copy.has(content)) {
                throw new IOException("after the append, the file does not have the digest " + content.digest());
            }
            file.datasync();
        } catch (IOException failed) {
            file.truncate(end);
            throw failed;
        }
    }

    // --- placing ---

    /// Returns the next batch of bytes to append to a file in the folder. The bytes are verified.
    ///
    /// @param from the revision that the file has now
    /// @param to the longer revision that the file should eventually have
    /// @return null if the private copy of the file lacks either revision
    public @Nullable Tail next(EntryId entry, Content.File from, Content.File to) throws IOException {
        Copy copy = copy(entry);
        if (copy == null || !copy.has(from) || !copy.has(to)) {
            return null;
        }
        long end =
                Objects.requireNonNull(copy.stops().floorKey(Math.min(to.sizeBytes(), from.sizeBytes() + STEP_BYTES)));
        ByteBuffer bytes = ByteBuffer.allocate((int) (end - from.sizeBytes()));
        try (OpenContent open =
                new OpenFile(copy.file().root().openRead(copy.file().path()), end, null)) {
            open.read(bytes, from.sizeBytes());
        }
        MessageDigest digester =
                Digest.continuing(Objects.requireNonNull(copy.stops().get(from.sizeBytes())));
        digester.update(bytes.array());
        Content.File reached = new Content.File(Digest.finish(digester), end);
        return copy.has(reached) ? new Tail(bytes.flip(), reached) : null;
    }

    private synchronized @Nullable Copy copy(EntryId entry) {
        Growing one = growing.get(entry);
        return one == null ? null : one.copy;
    }

    private synchronized Growing growing(EntryId entry) {
        Growing one = growing.computeIfAbsent(entry, _ -> new Growing());
        if (growing.size() > COPIES_MAX) {
            growing.pollFirstEntry();
        }
        return one;
    }
}
