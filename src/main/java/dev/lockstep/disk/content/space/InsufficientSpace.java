package dev.lockstep.disk.content.space;

import dev.lockstep.disk.linux.Errno;

/// Thrown if a file does not fit on the disk. The message says whether the disk has too few free bytes or too few
/// free inodes.
public final class InsufficientSpace extends WriteRefused {
    private static final long MEGABYTE = 1_000_000;

    private InsufficientSpace(String lacking) {
        super(Errno.NO_SPACE.text() + ": " + lacking);
    }

    public static InsufficientSpace forBytes(long lackingBytes) {
        return new InsufficientSpace("the file needs " + Math.ceilDiv(lackingBytes, MEGABYTE) + " MB more");
    }

    public static InsufficientSpace forInodes() {
        return new InsufficientSpace("the disk has too few free inodes");
    }

    /// Returns whether the error text of a failed write says that the disk is out of space or out of inodes.
    public static boolean isNamedBy(String reason) {
        return reason.contains(Errno.NO_SPACE.text());
    }
}
