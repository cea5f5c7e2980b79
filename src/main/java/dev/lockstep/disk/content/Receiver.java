package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.disk.content.space.RefusedContents;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Receives the bytes of a file sequentially, verifies them, and stores them under their digest. The digest and
/// the size may be unknown until the last byte has arrived. Not thread-safe.
public final class Receiver implements AutoCloseable {
    private static final int OWNER_READS_AND_WRITES = 0600;
    private static final int HOLE_BYTES = 64 << 10;
    /// Writeback to the disk is started each time this number of bytes has been received.
    private static final long SYNC_EVERY_BYTES = 32L << 20;
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(HOLE_BYTES).asReadOnlyBuffer();

    private final FolderRoot state;
    private final FileHandle file;
    private final RelativePath part;
    private final Function<Digest, RelativePath> target;
    private final Content.@Nullable File expected;
    private final Remains remains;
    private final Finished finished;
    private final Reservations.Reservation reservation;
    private final MessageDigest digester = Digest.digester();
    private @Nullable Digest verified;
    private long received;
    private long copiedBytes;
    private boolean isHoleAtEnd;
    private boolean isFinished;
    /// Whether the bytes received so far must be discarded instead of being kept for a later attempt.
    private boolean isWorthless;
    private boolean isHandedOver;

    /// Thrown if all bytes were received, but their digest or size differs from the expected content.
    public static final class DigestMismatch extends IOException {
        private DigestMismatch(Content.File expected) {
            super("the received bytes do not match the expected digest " + expected.digest());
        }
    }

    /// A callback that runs after the received file has been renamed to its final name.
    @FunctionalInterface
    interface Finished {
        void as(Digest digest) throws IOException;
    }

    record Remains(PartialDownloads partialDownloads, RefusedContents refusals) {}

    /// Creates a receiver that writes to `file`.
    ///
    /// @param part the temporary name that the file has until it is finished
    Receiver(
            FileHandle file,
            Location part,
            Function<Digest, RelativePath> target,
            Content.@Nullable File expected,
            Remains remains,
            Finished finished,
            Reservations.Reservation reservation) {
        this.remains = remains;
        this.finished = finished;
        this.reservation = reservation;
        this.state = part.root();
        this.file = file;
        this.part = part.path();
        this.target = target;
        this.expected = expected;
    }

    /// Writes a whole content from another file on this node. Call this instead of [#write].
    void copy(OpenContent own) throws IOException {
        own.read(0, own.sizeBytes(), this::write);
    }

    /// Copies an earlier revision into the target file, so that unchanged bytes need not be written. Uses a
    /// reflink if the file system supports reflinks. Call this before the first [#write].
    ///
    /// @return the copied revision, which can be read until this receiver is closed
    public OpenContent beginWith(OpenContent earlier) throws IOException {
        long dataBytes = earlier.dataBytes();
        reservation.cover(dataBytes);
        copiedBytes = earlier.sizeBytes();
        onDisk(() -> earlier.copyTo(file));
        reservation.written(dataBytes);
        return new OpenFile(file, copiedBytes, null);
    }

    /// Treats the first `bytes` bytes of the file as already received. Call this before the first [#write].
    void resume(long bytes) throws IOException {
        copiedBytes = file.stamp().sizeBytes();
        new OpenFile(file, bytes, null).read(0, bytes, this::keep);
    }

    /// Like [#write], for bytes that the file already has at this offset, for example from [#beginWith]. The
    /// bytes are hashed but not written.
    public void keep(ByteBuffer bytes) throws IOException {
        long before = received;
        received += bytes.remaining();
        digester.update(bytes);
        syncSince(before);
    }

    /// Writes the next bytes. Long runs of zeros become holes in the file.
    public void write(ByteBuffer bytes) throws IOException {
        digester.update(bytes.duplicate());
        long before = received;
        while (bytes.hasRemaining()) {
            int from = bytes.position();
            isHoleAtEnd = isHole(bytes, from);
            int to = from;
            do {
                to = Math.min(to + HOLE_BYTES, bytes.limit());
            } while (to < bytes.limit() && isHole(bytes, to) == isHoleAtEnd);
            if (!isHoleAtEnd || received < copiedBytes) {
                put(bytes.slice(from, to - from));
            }
            received += to - from;
            bytes.position(to);
        }
        syncSince(before);
    }

    /// Writes a whole content whose digest is known already. This replaces [#write] and [#verify].
    void writeVerified(Bytes content) throws IOException {
        put(content.buffer());
        received = content.size();
        verified = Digest.of(content);
        reservation.close();
        beginToSync();
    }

    private void syncSince(long before) throws IOException {
        if (before / SYNC_EVERY_BYTES < received / SYNC_EVERY_BYTES) {
            onDisk(file::beginToSync);
        }
    }

    public long received() {
        return received;
    }

    private static boolean isHole(ByteBuffer bytes, int from) {
        return bytes.limit() - from >= HOLE_BYTES
                && bytes.slice(from, HOLE_BYTES).mismatch(ZEROS.duplicate()) < 0;
    }

    private void put(ByteBuffer block) throws IOException {
        long newBytes = Math.clamp(received + block.remaining() - copiedBytes, 0, block.remaining());
        try {
            reservation.cover(newBytes);
            onDisk(() -> putReclaimingSpace(block));
            reservation.written(newBytes);
        } catch (IOException refused) {
            isWorthless = refused instanceof InsufficientSpace
                    || (refused.getCause() instanceof FolderException error && error.errno() == Errno.NO_SPACE);
            if (isWorthless && expected != null) {
                reservation.markTooSmall(expected.digest());
            }
            throw refused;
        }
    }

    private void putReclaimingSpace(ByteBuffer block) throws IOException {
        try {
            file.write(block.duplicate(), received);
        } catch (FolderException refused) {
            long missingBytes = expected == null ? block.remaining() : expected.sizeBytes() - received;
            if (refused.errno() != Errno.NO_SPACE || !reservation.reclaimSpace(missingBytes)) {
                throw refused;
            }
            file.write(block, received);
        }
    }

    /// Verifies the content, makes it durable, and renames the file to its final name.
    ///
    /// @throws IOException if the received bytes are not the expected content
    public Content.File finish() throws IOException {
        Content.File content = verify();
        finishTogether(List.of(this));
        return content;
    }

    /// Like [#finish] for several downloads, but needs only one write to the file system's journal.
    ///
    /// @param all receivers that belong to the same `ContentStore` and write to the same directory. [#verify]
    ///     must have been called on each
    public static void finishTogether(List<Receiver> all) throws IOException {
        if (all.isEmpty()) {
            return;
        }
        if (all.size() > 1) {
            for (Receiver one : all) {
                one.onDisk(one.file::awaitWritten);
            }
        }
        for (Receiver one : all) {
            // After a failed sync, the page cache may have bytes that are not on the disk. The download must
            // therefore not be resumed from this file.
            one.isWorthless = true;
            one.onDisk(one.file::datasync);
            one.isWorthless = false;
        }
        FailPoint.RECEIVING_SYNCED.reach();
        for (Receiver one : all) {
            one.onDisk(() -> one.state.rename(one.part, one.state, one.named(), RenameMode.REPLACE));
        }
        Receiver any = all.getFirst();
        any.onDisk(() -> any.state.fsyncDirectory(any.named().parent()));
        FailPoint.RECEIVING_NAMED.reach();
        for (Receiver one : all) {
            one.isFinished = true;
            if (one.received >= PartialDownloads.BYTES_MIN) {
                one.remains.partialDownloads().drop(one.verified());
            }
            one.finished.as(one.verified());
        }
    }

    private void onDisk(Io.Action call) throws IOException {
        boolean _ = remains.refusals().write(expected, () -> {
            call.run();
            return true;
        });
    }

    private Digest verified() {
        return Objects.requireNonNull(verified, "verify() has not been called");
    }

    private RelativePath named() {
        return target.apply(verified());
    }

    /// Sets the mode and mtime that the file will probably need in the folder. This saves system calls later,
    /// when the file is moved into the folder. Call this after [#verify].
    public void prepare(Attributes attributes) throws IOException {
        // The owner must keep read and write permission. This node still has to read the file. The node also
        // opens the file for writing later, to notify file watchers.
        if ((attributes.mode() & OWNER_READS_AND_WRITES) == OWNER_READS_AND_WRITES) {
            file.setMode(attributes.mode());
        }
        file.setMtime(attributes.mtimeNanos());
    }

    /// Starts writeback of the received bytes, without waiting for it to finish.
    public void beginToSync() throws IOException {
        onDisk(file::beginToSync);
    }

    /// Verifies the received bytes, unlinks the temporary file, and returns an open handle to the data. Closing
    /// the handle frees the disk space.
    ///
    /// @throws IOException if the received bytes are not the expected content
    public OpenContent finishUnnamed() throws IOException {
        verify();
        state.unlink(part);
        isFinished = true;
        isHandedOver = true;
        return new OpenFile(file, received, null);
    }

    /// Compares the received bytes with the expected content. Call this once, after the last byte.
    ///
    /// @throws IOException if the digest or the size differs
    public Content.File verify() throws IOException {
        if (isHoleAtEnd || copiedBytes > received) {
            onDisk(() -> file.truncate(received));
        }
        Content.File got = new Content.File(Digest.finish(digester), received);
        if (expected != null && !got.equals(expected)) {
            isWorthless = true;
            throw new DigestMismatch(expected);
        }
        verified = got.digest();
        reservation.close();
        return got;
    }

    @Override
    public void close() throws IOException {
        reservation.close();
        if (!isHandedOver) {
            file.close();
        }
        if (isFinished || state.stat(part) == null) {
            return;
        }
        if (expected == null || isWorthless || copiedBytes > received) {
            state.unlink(part);
        } else {
            remains.partialDownloads().keep(expected.digest(), part);
        }
    }
}
