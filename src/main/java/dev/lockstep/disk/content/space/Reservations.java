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

/// Reserves room for a content before its first byte is written, so that contents never take the spare that the log
/// and the stores need on the same disk. Thread-safe.
public final class Reservations {
    private static final long SPARE_BYTES_MAX = 64L << 20;
    /// The spare of a small disk is this part of it.
    private static final long SPARE_PART = 16;

    private static final long SPARE_FILES = 64;
    /// A reservation that is used up grows by at least so much.
    private static final long STEP_BYTES = 1 << 20;

    private static final int UNDERRATED_MAX = 1024;
    private static final Room.Maker NOTHING_GIVES_WAY = _ -> false;

    private final FolderRoot state;
    private volatile Room.Maker maker = NOTHING_GIVES_WAY;
    /// Reserved and not written yet.
    private final AtomicLong promisedBytes = new AtomicLong();
    /// Sparse contents that needed more than their sender said, with the room to reserve next time.
    private final Map<Digest, Long> underrated = new ConcurrentHashMap<>();

    /// Asked only for a content that does not fit with its whole size.
    @FunctionalInterface
    public interface DataSize {
        /// See `OpenContent.dataBytes`.
        long bytes() throws IOException;
    }

    public Reservations(FolderRoot state) {
        this.state = state;
    }

    public void makesRoom(Room.Maker theMaker) {
        maker = theMaker;
    }

    public Room room() throws IOException {
        FreeSpace free = state.freeSpace();
        long inodes = free.totalInodes() == 0 ? Long.MAX_VALUE : free.freeInodes();
        return new Room(free.availableBytes(), inodes, free.totalBytes());
    }

    public boolean hasRoom(long bytes) throws IOException {
        Room room = room();
        long wanted = bytes + promisedBytes.get();
        return (room.bytes() >= wanted && room.files() > 0) || maker.makeRoom(wanted);
    }

    public boolean isSpareTaken() throws IOException {
        Room room = room();
        return room.bytes() < spareBytes(room) / 2 || room.files() < SPARE_FILES / 2;
    }

    /// An empty reservation, for which old contents are pruned. It may wait for that, so not for the control loop.
    public Reservation pruning() {
        return new Reservation(maker, true);
    }

    /// An empty reservation that takes free room only.
    public Reservation free() {
        return new Reservation(NOTHING_GIVES_WAY, true);
    }

    /// For bytes that would be lost otherwise: they may take the spare.
    public Reservation unchecked() {
        return new Reservation(NOTHING_GIVES_WAY, false);
    }

    /// The room of one content. For one thread at a time.
    public final class Reservation implements AutoCloseable {
        private final Room.Maker giver;
        private final boolean isChecked;
        private long leftBytes;
        private long usedBytes;

        private Reservation(Room.Maker giver, boolean isChecked) {
            this.isChecked = isChecked;
            this.giver = giver;
        }

        /// Reserves the room of a content, of which `presentBytes` are on the disk already.
        ///
        /// @throws LackOfRoom if it does not fit
        public Reservation of(Content.File content, long presentBytes, DataSize data) throws IOException {
            giver.admit(content.sizeBytes());
            if (lack(content.sizeBytes() - presentBytes) == null) {
                return this;
            }
            long least = Math.max(data.bytes(), underrated.getOrDefault(content.digest(), 0L));
            return add(Math.max(0, Math.min(content.sizeBytes(), least) - presentBytes));
        }

        /// @throws LackOfRoom if so many more bytes do not fit
        public Reservation add(long bytes) throws IOException {
            LackOfRoom lack = lack(bytes);
            if (lack != null && giver.makeRoom(bytes + promisedBytes.get() + spareBytes(room()))) {
                lack = lack(bytes);
            }
            if (lack != null) {
                throw lack;
            }
            return this;
        }

        /// Reserves the bytes if they fit. They are promised before the disk is asked, so that two threads never
        /// count on the same room.
        ///
        /// @return null if they are reserved
        private @Nullable LackOfRoom lack(long bytes) throws IOException {
            long promised = promisedBytes.addAndGet(bytes);
            boolean fits = false;
            try {
                Room room = room();
                long lacking = promised + spareBytes(room) - room.bytes();
                fits = !isChecked || (lacking <= 0 && room.files() > SPARE_FILES);
                return fits ? null : lacking > 0 ? LackOfRoom.forBytes(lacking) : LackOfRoom.forInodes();
            } finally {
                promisedBytes.addAndGet(fits ? 0 : -bytes);
                leftBytes += fits ? bytes : 0;
            }
        }

        /// Call before bytes are written. Reserves more if necessary.
        public void cover(long bytes) throws IOException {
            if (bytes > leftBytes) {
                var _ = add(Math.max(STEP_BYTES, bytes - leftBytes));
            }
        }

        /// Call after bytes that were covered have been written.
        public void written(long bytes) {
            leftBytes -= bytes;
            usedBytes += bytes;
            promisedBytes.addAndGet(-bytes);
        }

        /// Other programs have filled the disk meanwhile.
        ///
        /// @return whether to try again to write so many bytes
        public boolean makeRoom(long bytes) throws IOException {
            return giver.makeRoom(bytes);
        }

        /// The content did not fit after all: the next attempt needs twice the room to begin.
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

    private static long spareBytes(Room room) {
        return Math.min(SPARE_BYTES_MAX, room.diskBytes() / SPARE_PART);
    }
}
