package dev.lockstep.disk.content;

import dev.lockstep.base.model.Name;
import dev.lockstep.disk.content.space.AvailableSpace;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/// The history in the state directory of a node that has to stage its files inside the folder. Old versions enter
/// the history inside the folder (the *inner* history), because only there can they be renamed to. Commands such
/// as `rsync --delete` remove that directory, so [HistoryMover] moves the versions here.
///
/// The disk of the state directory may be much smaller than the folder's disk. This class decides how much of it
/// the history may use. The versions that do not fit stay in the inner history. Thread-safe.
public final class OuterHistory {
    private static final long LOW_BYTES_MAX = 1L << 30;
    /// On a small disk, the free space is low below this fraction of its size.
    private static final long LOW_PART = 20;

    private static final long LOW_FILES = 256;
    /// Two readings of one disk's free space differ by less than this fraction of its size.
    private static final long SAME_PART = 100;

    private final Location directory;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong usedFiles = new AtomicLong();

    OuterHistory(Location directory) {
        this.directory = directory;
    }

    Location directory() {
        return directory;
    }

    /// Returns the temporary name of a file that is being written here.
    Location part(Object of) {
        return directory.child(Name.of(of + StoredFiles.PART + "outer"));
    }

    public AvailableSpace room() throws IOException {
        FreeSpace free = directory.root().freeSpace();
        return new AvailableSpace(free.availableBytes(), free.usableInodes(), free.totalBytes());
    }

    /// Returns whether the folder, whose free space is given, shares this disk. That is the case for a bind mount
    /// or a subvolume, whose device number says nothing about it.
    public boolean sharesDiskWith(AvailableSpace ofFolder) throws IOException {
        AvailableSpace own = room();
        return own.diskBytes() == ofFolder.diskBytes()
                && Math.abs(own.bytes() - ofFolder.bytes()) <= own.diskBytes() / SAME_PART;
    }

    /// Returns whether the disk is so full that versions have to be pruned here.
    public boolean isCrowded() throws IOException {
        AvailableSpace room = room();
        return room.bytes() < lowBytes(room) || room.files() < LOW_FILES;
    }

    /// Counts a number of bytes as used, if the history then takes at most half of the available space, and the
    /// disk is far from being crowded.
    ///
    /// @return false if the bytes do not fit
    boolean tryToTake(long bytes) throws IOException {
        AvailableSpace room = room();
        boolean fits = room.bytes() - bytes >= Math.max(usedBytes.get() + bytes, 2 * lowBytes(room))
                && room.files() > Math.max(usedFiles.get(), 2 * LOW_FILES);
        if (fits) {
            usedBytes.addAndGet(bytes);
            usedFiles.incrementAndGet();
        }
        return fits;
    }

    /// Replaces the estimates of [#tryToTake] with the result of a listing.
    void counted(long files, long bytes) {
        usedFiles.set(files);
        usedBytes.set(bytes);
    }

    private static long lowBytes(AvailableSpace room) {
        return Math.min(LOW_BYTES_MAX, room.diskBytes() / LOW_PART);
    }
}
