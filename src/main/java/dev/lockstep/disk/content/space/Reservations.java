package dev.lockstep.disk.content.space;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Reserves disk space for file data before the first byte is written. Reservations leave a safety margin free,
/// called the "spare space". The Raft log and the databases on the same disk need that margin. Thread-safe.
public final class Reservations {
    private static final long SPARE_BYTES_MAX = 64L << 20;
    /// On a small disk, the space that must stay free is the disk size divided by this number.
    private static final long SPARE_PART = 16;

    private static final long SPARE_FILES = 64;
    /// When a reservation is used up, it is extended by at least this number of bytes.
    private static final long STEP_BYTES = 1 << 20;

    private static final int UNDERRATED_MAX = 1024;
    private static final AvailableSpace.Reclaimer NO_PRUNING = _ -> false;

    private final FolderRoot state;
    private volatile AvailableSpace.Reclaimer maker = NO_PRUNING;
    /// The number of bytes that are reserved but not written yet.
    private final AtomicLong promisedBytes = new AtomicLong();
    /// Maps the digest of a sparse file to the number of bytes to reserve when its download is retried. The map
    /// only has files that needed more disk space than the sender had reported.
    private final Map<Digest, Long> underrated = new ConcurrentHashMap<>();

    /// Supplies the disk space that a sparse file really needs. This callback is only used if the file's full
    /// size does not fit on the disk.
    @FunctionalInterface
    public interface DataSize {
        /// Returns the size of the content without its holes. See `OpenContent.dataBytes`.
        long bytes() throws IOException;
    }

    public Reservations(FolderRoot state) {
        this.state = state;
    }

    public void setReclaimer(AvailableSpace.Reclaimer theMaker) {
        maker = theMaker;
    }

    public AvailableSpace room() throws IOException {
        FreeSpace free = state.freeSpace();
        return new AvailableSpace(free.availableBytes(), free.usableInodes(), free.totalBytes());
    }

    public boolean hasRoom(long bytes) throws IOException {
        AvailableSpace space = room();
        long wanted = bytes + promisedBytes.get();
        return (space.bytes() >= wanted && space.files() > 0) || maker.reclaimSpace(wanted);
    }

    /// Returns whether other programs have used up most of the spare space of a disk.
    public static boolean isSpareTaken(AvailableSpace space) {
        return space.bytes() < spareBytes(space) / 2 || space.files() < SPARE_FILES / 2;
    }

    /// Returns a new, empty reservation of disk space. If the disk is too full when the reservation is extended,
    /// old file versions are pruned. Pruning blocks, so the node's control loop must not use such a reservation.
    public Reservation pruning() {
        return new Reservation(maker, true);
    }

    /// Returns an empty reservation that uses only free space and never prunes the history.
    public Reservation free() {
        return new Reservation(NO_PRUNING, true);
    }

    /// Returns a new, empty reservation that may also use the safety margin kept for the Raft log. Use this for
    /// data that would otherwise be lost.
    public Reservation unchecked() {
        return new Reservation(NO_PRUNING, false);
    }

    /// The disk space that is reserved for one file. Not thread-safe.
    public final class Reservation implements AutoCloseable {
        private final AvailableSpace.Reclaimer reclaimer;
        private final boolean isChecked;
        private long leftBytes;
        private long usedBytes;

        private Reservation(AvailableSpace.Reclaimer reclaimer, boolean isChecked) {
            this.isChecked = isChecked;
            this.reclaimer = reclaimer;
        }

        /// Reserves the disk space for the content of a file.
        ///
        /// @param presentBytes the number of bytes that are already on the disk, and need no reservation
        /// @throws InsufficientSpace if the content does not fit
        public Reservation of(Content.File content, long presentBytes, DataSize data) throws IOException {
            reclaimer.admit(content.sizeBytes());
            if (lack(content.sizeBytes() - presentBytes) == null) {
                return this;
            }
            long least = Math.max(data.bytes(), underrated.getOrDefault(content.digest(), 0L));
            return add(Math.max(0, Math.min(content.sizeBytes(), least) - presentBytes));
        }

        /// Extends this reservation by a number of bytes.
        ///
        /// @throws InsufficientSpace if the additional bytes do not fit
        public Reservation add(long bytes) throws IOException {
            InsufficientSpace lack = lack(bytes);
            if (lack != null && reclaimer.reclaimSpace(bytes + promisedBytes.get() + spareBytes(room()))) {
                lack = lack(bytes);
            }
            if (lack != null) {
                throw lack;
            }
            return this;
        }

        /// Reserves the bytes if they fit. This method first adds the bytes to `promisedBytes`, and then
        /// reads the free space. Two threads can therefore never reserve the same space.
        ///
        /// @return null if the bytes were reserved, or else the exception to throw
        private @Nullable InsufficientSpace lack(long bytes) throws IOException {
            long promised = promisedBytes.addAndGet(bytes);
            boolean fits = false;
            try {
                AvailableSpace space = room();
                long lacking = promised + spareBytes(space) - space.bytes();
                fits = !isChecked || (lacking <= 0 && space.files() > SPARE_FILES);
                return fits ? null : lacking > 0 ? InsufficientSpace.forBytes(lacking) : InsufficientSpace.forInodes();
            } finally {
                promisedBytes.addAndGet(fits ? 0 : -bytes);
                leftBytes += fits ? bytes : 0;
            }
        }

        /// Extends the reservation if it is too small for the next write. Call this before each write.
        public void cover(long bytes) throws IOException {
            if (bytes > leftBytes) {
                var _ = add(Math.max(STEP_BYTES, bytes - leftBytes));
            }
        }

        /// Subtracts written bytes from this reservation. Call [#cover] before each write, and this method
        /// after it.
        public void written(long bytes) {
            leftBytes -= bytes;
            usedBytes += bytes;
            promisedBytes.addAndGet(-bytes);
        }

        /// Tries to free disk space after a write has failed because other programs have filled the disk.
        ///
        /// @return whether the write should be retried
        public boolean reclaimSpace(long bytes) throws IOException {
            return reclaimer.reclaimSpace(bytes);
        }

        /// Records that the reservation for a file was too small. The next attempt will reserve twice the
        /// space that this attempt has used.
        public void markTooSmall(Digest content) {
            if (underrated.size() >= UNDERRATED_MAX) {
                underrated.clear();
            }
            underrated.merge(content, 2 * (usedBytes + STEP_BYTES), Math::max);
        }

        @Override
        public void close() {
            promisedBytes.addAndGet(-leftBytes);
            leftBytes = 0;
        }
    }

    private static long spareBytes(AvailableSpace space) {
        return Math.min(SPARE_BYTES_MAX, space.diskBytes() / SPARE_PART);
    }
}
