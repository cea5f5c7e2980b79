package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.content.space.LackOfRoom;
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

/// Receives a content in order, verifies it and stores it under its digest. Digest and size may be unknown until
/// the end. Not thread-safe.
public final class Receiver implements AutoCloseable {
    private static final int OWNER_READS_AND_WRITES = 0600;
    private static final int HOLE_BYTES = 64 << 10;
    /// Each time so many bytes were received, the disk starts to write them.
    private static final long SYNC_EVERY_BYTES = 32L << 20;
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(HOLE_BYTES).asReadOnlyBuffer();

    private final FolderRoot state;
    private final FileHandle file;
    private final RelativePath part;
    private final Function<Digest, RelativePath> target;
    private final Content.@Nullable File expected;
    private final PartialDownloads partialDownloads;
    private final RefusedContents refusals;
    private final Finished finished;
    private final Reservations.Reservation room;
    private final MessageDigest digester = Digest.digester();
    private @Nullable Digest verified;
    private long received;
    private long copiedBytes;
    private boolean isHoleAtEnd;
    private boolean isFinished;
    /// Whether the bytes so far are of no use to a later attempt.
    private boolean isWorthless;
    private boolean isHandedOver;

    /// All bytes were received, but they are not the expected content.
    public static final class OtherContent extends IOException {
        private static final long serialVersionUID = 1;

        private OtherContent(Content.File expected) {
            super("received bytes are not the content " + expected.digest());
        }
    }

    /// Called when the content has its final name.
    @FunctionalInterface
    interface Finished {
        void as(Digest digest) throws IOException;
    }

    /// Where a failed attempt leaves its bytes and its error for the next one.
    record Remains(PartialDownloads partialDownloads, RefusedContents refusals) {}

    @FunctionalInterface
    private interface DiskCall {
        void run() throws IOException;
    }

    /// @param part the file's name until it is finished
    Receiver(
            FileHandle file,
            Location part,
            Function<Digest, RelativePath> target,
            Content.@Nullable File expected,
            Remains remains,
            Finished finished,
            Reservations.Reservation room) {
        this.partialDownloads = remains.partialDownloads();
        this.refusals = remains.refusals();
        this.finished = finished;
        this.room = room;
        this.state = part.root();
        this.file = file;
        this.part = part.path();
        this.target = target;
        this.expected = expected;
    }

    /// Starts with a copy of an earlier revision, which shares its blocks where the file system can. To be called
    /// before the first [#write].
    ///
    /// @return the copy, until this receiver is closed
    public OpenContent beginWith(OpenContent earlier) throws IOException {
        long dataBytes = earlier.dataBytes();
        room.cover(dataBytes);
        copiedBytes = earlier.sizeBytes();
        onDisk(() -> earlier.copyTo(file));
        room.written(dataBytes);
        return new OpenFile(file, copiedBytes, null);
    }

    /// Counts the bytes that the file has already as received. To be called before the first [#write].
    void resume(long bytes) throws IOException {
        copiedBytes = file.stamp().sizeBytes();
        new OpenFile(file, bytes, null).read(0, bytes, this::keep);
    }

    /// Like [#write], for bytes that were read from that copy at the same offset.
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

    private void syncSince(long before) throws IOException {
        if (before / SYNC_EVERY_BYTES < received / SYNC_EVERY_BYTES) {
            onDisk(file::beginToSync);
        }
    }

    /// The number of bytes so far.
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
            room.cover(newBytes);
            onDisk(() -> putMakingRoom(block));
            room.written(newBytes);
        } catch (IOException refused) {
            isWorthless = refused instanceof LackOfRoom
                    || (refused.getCause() instanceof FolderException error && error.errno() == Errno.NO_SPACE);
            if (isWorthless && expected != null) {
                room.markTooSmall(expected.digest());
            }
            throw refused;
        }
    }

    private void putMakingRoom(ByteBuffer block) throws IOException {
        try {
            file.write(block.duplicate(), received);
        } catch (FolderException refused) {
            long missingBytes = expected == null ? block.remaining() : expected.sizeBytes() - received;
            if (refused.errno() != Errno.NO_SPACE || !room.makeRoom(missingBytes)) {
                throw refused;
            }
            file.write(block, received);
        }
    }

    /// Makes the content durable and gives it its final name.
    ///
    /// @throws IOException if it is not the expected content
    public Content.File finish() throws IOException {
        Content.File content = verify();
        finishTogether(List.of(this));
        return content;
    }

    /// Does the same as [#finish] for several contents, with one write to the journal of the file system.
    ///
    /// @param all from one store and for one directory, each after [#verify]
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
            // After a failed sync the cache may have bytes that the disk lacks.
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
                one.partialDownloads.drop(one.verified());
            }
            one.finished.as(one.verified());
        }
    }

    private void onDisk(DiskCall call) throws IOException {
        boolean _ = refusals.write(expected, () -> {
            call.run();
            return true;
        });
    }

    private Digest verified() {
        return Objects.requireNonNull(verified, "not verified");
    }

    private RelativePath named() {
        return target.apply(verified());
    }

    /// Gives the file the mode and time that it will probably have in the folder, which saves calls when it is placed.
    /// To be called after [#verify].
    public void prepare(Attributes attributes) throws IOException {
        // This node has yet to read the file, and to announce it.
        if ((attributes.mode() & OWNER_READS_AND_WRITES) == OWNER_READS_AND_WRITES) {
            file.setMode(attributes.mode());
        }
        file.setMtime(attributes.mtimeNanos());
    }

    /// Starts to write the received bytes to the disk.
    public void beginToSync() throws IOException {
        onDisk(file::beginToSync);
    }

    /// Removes the file's name and opens the content. Closing it frees the disk space.
    ///
    /// @throws IOException if it is not the expected content
    public OpenContent finishUnnamed() throws IOException {
        verify();
        state.unlink(part);
        isFinished = true;
        isHandedOver = true;
        return new OpenFile(file, received, null);
    }

    /// Compares the received bytes with the expected content. To be called once, after the last byte.
    ///
    /// @throws IOException if they differ
    public Content.File verify() throws IOException {
        if (isHoleAtEnd || copiedBytes > received) {
            onDisk(() -> file.truncate(received));
        }
        Content.File got = new Content.File(Digest.finish(digester), received);
        if (expected != null && !got.equals(expected)) {
            isWorthless = true;
            throw new OtherContent(expected);
        }
        verified = got.digest();
        room.close();
        return got;
    }

    @Override
    public void close() throws IOException {
        room.close();
        if (!isHandedOver) {
            file.close();
        }
        if (isFinished || state.stat(part) == null) {
            return;
        }
        if (expected == null || isWorthless || copiedBytes > received) {
            state.unlink(part);
        } else {
            partialDownloads.keep(expected.digest(), part);
        }
    }
}
