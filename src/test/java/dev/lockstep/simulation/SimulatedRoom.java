package dev.lockstep.simulation;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.linux.Errno;

/// The free space on the disk of a machine. A node that takes the spare of its log with a content that it
/// receives violates a guarantee. Writes fail only by [Script.Happening.WritesFail].
final class SimulatedRoom {
    private static final long DISK_BYTES = 1L << 40;
    private static final long SPARE_BYTES = 64L << 20;
    private static final long UNLIMITED = DISK_BYTES / 2;

    private final SimulatedMachine machine;
    /// For staged contents that travel beside the log.
    private long limitBytes = UNLIMITED;
    private long fileBytesMax = Long.MAX_VALUE;

    SimulatedRoom(SimulatedMachine machine) {
        this.machine = machine;
    }

    void limit(long freeBytes) {
        limitBytes = stagedBytes() + freeBytes;
    }

    void limitFiles(long bytesMax) {
        fileBytesMax = bytesMax;
    }

    boolean isRefusing() {
        return fileBytesMax != Long.MAX_VALUE;
    }

    /// As the kernel with `RLIMIT_FSIZE`.
    void requireWritable(RelativePath path, long sizeBytes) throws FolderException {
        if (sizeBytes > fileBytesMax) {
            throw FolderException.of(Errno.TOO_LARGE, "write", path);
        }
    }

    void unlimit() {
        fileBytesMax = Long.MAX_VALUE;
        limitBytes = UNLIMITED;
    }

    boolean isLimited() {
        return limitBytes != UNLIMITED;
    }

    /// The history is not counted, so that no version is pruned that the oracle asks for.
    FreeSpace free() {
        return new FreeSpace(
                DISK_BYTES,
                SPARE_BYTES + (isLimited() ? Math.max(0, limitBytes - stagedBytes()) : UNLIMITED),
                1L << 20,
                1L << 19);
    }

    /// Whether a write of the node to a file has taken a part of the spare.
    boolean isOverdrawnBy(RelativePath written, SimulatedDisk.Inode inode) {
        return isLimited()
                && isReceived(written.name(), inode)
                && written.parent().equals(ContentStore.STAGED)
                && stagedBytes() > limitBytes;
    }

    private long stagedBytes() {
        return machine.disk().there(machine.state(), ContentStore.STAGED).children.values().stream()
                .filter(file -> isReceived(file.name, file.inode))
                .mapToLong(file -> file.inode.bytes.length)
                .sum();
    }

    private static boolean isReceived(Name name, SimulatedDisk.Inode inode) {
        return name.toString().startsWith("01") && inode.bytes.length > Limits.INLINE_BYTES_MAX;
    }
}
