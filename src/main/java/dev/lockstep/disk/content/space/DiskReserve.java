package dev.lockstep.disk.content.space;

import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Holds disk space and inodes in the state directory (a ballast), and releases them when other programs have
/// filled the disk. The Raft log and the databases can then still be written.
///
/// The reserve consists of equal pieces. Only as many pieces are released as it takes to keep a *margin* free, so
/// that a program that fills the disk again does not get the whole reserve. Nothing is released while the free space
/// is falling quickly, because most programs stop only when a write fails. The last quarter is kept for votes and
/// for the next start. While too little is free and nothing can be released, the log is *paused*: [#admits] refuses
/// further entries, because a failed write would make the node exit.
///
/// Thread-safe. A lock guards the pieces, and is held while they are created or removed.
public final class DiskReserve {
    public static final Duration TEND_EVERY = Duration.ofMillis(500);

    /// The disk is being filled if its free space falls by more than this between two calls of [#tend].
    private static final long FALLING_BYTES = 128L << 10;

    private static final int PIECES_MAX = 128;
    private static final int PIECES_MIN = 8;
    /// The reserves of all folders together take at most this fraction of a disk's bytes and inodes.
    private static final int DISK_PART = 16;
    /// The fraction of the pieces that the log does not get.
    private static final int KEPT_PART = 4;

    /// The margin holds a new write-ahead log of RocksDB, which is preallocated, and the table that replaces the
    /// previous one.
    private static final long MARGIN_BYTES_MAX = 12L << 20;

    private static final long MARGIN_BYTES_MIN = 1L << 20;
    private static final long MARGIN_INODES = 16;
    /// A start needs this number of margins, because both databases write new files.
    private static final int START_MARGINS = 4;

    private static final long VOTE_BYTES = 64L << 10;
    private static final long VOTE_INODES = 2;
    private static final Logger log = LoggerFactory.getLogger(DiskReserve.class);

    private final Pieces pieces;
    private final long bytesMax;
    private final IntSupplier folders;
    private final Lock lock = new ReentrantLock();
    private volatile Size size = new Size(0, 0);
    private final AtomicInteger held = new AtomicInteger();
    private volatile boolean isShort;
    private volatile boolean isPaused;
    private boolean isWarned;
    /// The free space at the end of the last [#tend].
    private long tendedBytes;
    /// Whether the last [#tend] found that the disk is being filled.
    private boolean wasFalling;

    /// The files of the reserve, which are numbered from 0, and the disk that they are on.
    public interface Pieces {
        FreeSpace freeSpace() throws IOException;

        /// Creates a piece. After a failure, the piece does not exist.
        void allocate(int number, long bytes) throws IOException;

        void remove(int number) throws IOException;

        void removeAll() throws IOException;

        /// Syncs the file system. btrfs counts the blocks of removed pieces as free only afterwards.
        void sync() throws IOException;

        /// Returns whether this process can allocate this number of bytes. Unlike [#freeSpace], the answer
        /// respects the quota of its user.
        boolean canAllocate(long bytes) throws IOException;
    }

    /// The size of a complete reserve.
    private record Size(int count, long pieceBytes) {
        long bytes() {
            return count * pieceBytes;
        }

        int kept() {
            return count / KEPT_PART;
        }

        /// Small differences are ignored, because the reported size of some file systems changes all the time.
        boolean isNear(Size other) {
            return Math.abs(bytes() - other.bytes()) <= other.bytes() / 4;
        }
    }

    /// Creates a reserve that is empty until the first call of [#tend].
    ///
    /// @param bytesMax the size of the reserve on a large disk
    /// @param folders supplies the number of folders on this machine, each of which has a reserve
    public DiskReserve(Pieces pieces, long bytesMax, IntSupplier folders) {
        this.pieces = pieces;
        this.bytesMax = bytesMax;
        this.folders = folders;
    }

    /// Releases the whole reserve of the previous run if the disk is too full for a start. Call this before the
    /// node writes anything.
    public void releaseForStart() throws IOException {
        FreeSpace free = pieces.freeSpace();
        long bytes = START_MARGINS * marginBytes(free);
        if (free.availableBytes() < bytes
                || free.usableInodes() < START_MARGINS * MARGIN_INODES
                || !pieces.canAllocate(bytes)) {
            pieces.removeAll();
        }
    }

    /// Releases pieces if the margin is not free, and takes them back if there is space. A failure is only logged,
    /// because the node also works without a reserve.
    public void tend() {
        lock.lock();
        try {
            FreeSpace free = pieces.freeSpace();
            wasFalling = hasFallen(free);
            Size wanted = sizeOn(free);
            if (!size.isNear(wanted)) {
                held.set(0);
                pieces.removeAll();
                size = wanted;
            }
            isPaused = !makeRoom(0);
            refill();
            tendedBytes = pieces.freeSpace().writableBytes();
            isWarned = false;
        } catch (IOException failed) {
            if (!isWarned) {
                log.atWarn().addKeyValue("cause", failed.getMessage()).log("cannot keep a reserve of disk space");
            }
            isWarned = true;
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether the log may write this number of bytes, and releases pieces if it needs them.
    public boolean admits(long bytes) throws IOException {
        FreeSpace free = pieces.freeSpace();
        if (free.availableBytes() >= bytes + marginBytes(free) && free.usableInodes() >= MARGIN_INODES) {
            return true;
        }
        lock.lock();
        try {
            return makeRoom(bytes);
        } finally {
            lock.unlock();
        }
    }

    /// Releases a piece, even of the last quarter, if the disk has no space for the file with the term and the vote.
    public void releaseForVote() throws IOException {
        lock.lock();
        try {
            FreeSpace free = pieces.freeSpace();
            release(lackingPieces(VOTE_BYTES - free.writableBytes(), VOTE_INODES - free.usableInodes()), 0);
        } finally {
            lock.unlock();
        }
    }

    /// Returns the disk space that the reserve holds now.
    public long bytes() {
        return held.get() * size.pieceBytes();
    }

    /// Returns whether the disk has been full, and has had little free space ever since.
    public boolean isShort() {
        return isShort;
    }

    /// Returns whether the log refuses all entries, as of the last [#tend].
    public boolean isPaused() {
        return isPaused;
    }

    private boolean makeRoom(long bytes) throws IOException {
        FreeSpace free = pieces.freeSpace();
        long margin = marginBytes(free);
        long releasableBytes = Math.max(0, held.get() - size.kept()) * size.pieceBytes();
        // A snapshot that cannot fit must not use up the reserve.
        long wanted = bytes + margin / 2 <= free.writableBytes() + releasableBytes ? bytes : 0;
        if (free.availableBytes() < margin / 2) {
            // Pruning may free the margin before a piece is released, but the history has then paid for the full disk.
            markShort();
        }
        if (!wasFalling && !hasFallen(free)) {
            release(
                    lackingPieces(wanted + margin - free.availableBytes(), MARGIN_INODES - free.usableInodes()),
                    size.kept());
        }
        FreeSpace after = pieces.freeSpace();
        return after.writableBytes() >= bytes + margin / 2 && after.usableInodes() >= MARGIN_INODES / 2;
    }

    private boolean hasFallen(FreeSpace free) {
        return tendedBytes - free.writableBytes() > FALLING_BYTES;
    }

    private long lackingPieces(long lackingBytes, long lackingInodes) {
        return Math.max(Math.ceilDiv(lackingBytes, Math.max(1, size.pieceBytes())), lackingInodes);
    }

    /// @param kept the number of pieces that must remain
    private void release(long count, int kept) throws IOException {
        if (count <= 0 || held.get() <= kept) {
            return;
        }
        markShort();
        long beforeBytes = pieces.freeSpace().writableBytes();
        for (long left = count; left > 0 && held.get() > kept; left--) {
            pieces.remove(held.get() - 1);
            held.decrementAndGet();
        }
        if (pieces.freeSpace().writableBytes() <= beforeBytes) {
            pieces.sync();
        }
    }

    private void refill() throws IOException {
        FreeSpace free = pieces.freeSpace();
        while (held.get() < size.count() && hasRoomForPiece(free) && tryToAllocate()) {
            held.incrementAndGet();
            free = pieces.freeSpace();
        }
        if (held.get() < size.count()) {
            markShort();
        } else if (isShort && free.availableBytes() >= 2 * size.bytes() + 2 * marginBytes(free)) {
            isShort = false;
            log.atInfo().log("the disk has free space again, and its reserve is complete");
        }
    }

    /// The last quarter comes back as soon as the margin is free. The other pieces leave a second margin, so that
    /// they are not released and taken back all the time.
    private boolean hasRoomForPiece(FreeSpace free) {
        int margins = held.get() < size.kept() ? 1 : 2;
        return free.availableBytes() >= size.pieceBytes() + margins * marginBytes(free)
                && free.usableInodes() > margins * MARGIN_INODES;
    }

    private boolean tryToAllocate() throws IOException {
        try {
            pieces.allocate(held.get(), size.pieceBytes());
            return true;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NO_SPACE);
            return false;
        }
    }

    private void markShort() {
        if (!isShort) {
            log.atWarn().log("the disk of the state directory is full; the node is using its reserve");
        }
        isShort = true;
    }

    private Size sizeOn(FreeSpace free) {
        long parts = (long) DISK_PART * Math.max(1, folders.getAsInt());
        int count =
                free.totalInodes() == 0 ? PIECES_MAX : Math.clamp(free.totalInodes() / parts, PIECES_MIN, PIECES_MAX);
        return free.isUnlimited()
                ? new Size(0, 0)
                : new Size(count, Math.max(1, Math.min(bytesMax, free.totalBytes() / parts) / count));
    }

    /// All folders on a disk share the margin, so it does not depend on their number.
    private long marginBytes(FreeSpace free) {
        return Math.clamp(Math.min(bytesMax, free.totalBytes() / DISK_PART) / 4, MARGIN_BYTES_MIN, MARGIN_BYTES_MAX);
    }
}
