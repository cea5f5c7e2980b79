package dev.lockstep.disk.content.space;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.text.Words;
import dev.lockstep.disk.linux.Errno;

/// Thrown if a file does not fit on the disk. The message says whether the disk has too few free bytes or too few
/// free inodes.
public final class InsufficientSpace extends WriteRefused {
    private InsufficientSpace(String lacking) {
        super(ErrorCode.NO_SPACE, Errno.NO_SPACE.text() + ": " + lacking);
    }

    public static InsufficientSpace forBytes(long lackingBytes) {
        return new InsufficientSpace("the file needs " + Words.bytes(lackingBytes) + " more");
    }

    public static InsufficientSpace forInodes() {
        return new InsufficientSpace("the disk has too few free inodes");
    }
}
