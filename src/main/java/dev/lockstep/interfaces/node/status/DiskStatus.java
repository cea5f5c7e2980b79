package dev.lockstep.interfaces.node.status;

/// The disks of a node. Each is named by its mount point and its device, such as `/srv (/dev/sdb1)`.
///
/// @param stateFreeBytes the free space on the disk of the state directory; -1 if unknown
/// @param reserveBytes the disk space that the node holds there, and can release
/// @param isReserveShort whether the node has needed its reserve, and the disk still has little free space
/// @param isLogPaused whether the node accepts no changes, because the reserve is used up
public record DiskStatus(
        String folderDisk,
        String stateDisk,
        long stateFreeBytes,
        long reserveBytes,
        boolean isReserveShort,
        boolean isLogPaused) {}
