package dev.lockstep.simulation;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.linux.Errno;

/// Simulates the free space on a machine's disk. A full disk does not make writes fail. Instead, the run reports
/// a violation if the node stores a received file in the space that is reserved for the Raft log. Only the event
/// [Script.Happening.WritesFail] makes writes fail.
final class SimulatedDiskSpace {
    private static final long DISK_BYTES = 1L << 40;
    private static final long SPARE_BYTES = 64L << 20;
    private static final long UNLIMITED = DISK_BYTES / 2;

    private final SimulatedMachine machine;
    /// The space that is available for received files in the directory `staged`. Small files that arrive in the
    /// Raft log are not counted.
    private long limitBytes = UNLIMITED;
    private long fileBytesMax = Long.MAX_VALUE;

    SimulatedDiskSpace(SimulatedMachine machine) {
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

    /// Rejects a write beyond the maximum file size, as the kernel does with `RLIMIT_FSIZE`.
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

    /// Returns the free space. The history does not count as used space, so that the node does not prune versions
    /// that the oracle expects to find.
    FreeSpace free() {
        return new FreeSpace(
                DISK_BYTES,
                SPARE_BYTES + (isLimited() ? Math.max(0, limitBytes - stagedBytes()) : UNLIMITED),
                1L << 20,
                1L << 19);
    }

    /// Returns whether the node's write to this file has used some of the space that is reserved for the Raft
    /// log.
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
