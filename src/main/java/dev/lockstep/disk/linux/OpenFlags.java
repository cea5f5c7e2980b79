package dev.lockstep.disk.linux;

/// The flags of openat(2). Two of the flags have different values on x86-64 and aarch64.
public final class OpenFlags {
    public static final int WRITE_ONLY = 1;
    public static final int READ_WRITE = 2;
    public static final int CREATE = 0100;
    public static final int EXCLUSIVE = 0200;
    public static final int APPEND = 02000;
    public static final int NO_TERMINAL = 0400;
    public static final int NONBLOCK = 04000;
    public static final int NO_ACCESS_TIME = 01000000;
    public static final int CLOSE_ON_EXEC = 02000000;
    static final int PATH_ONLY = 010000000;
    public static final int DIRECTORY = Architecture.IS_AARCH64 ? 040000 : 0200000;
    public static final int NO_FOLLOW = Architecture.IS_AARCH64 ? 0100000 : 0400000;

    /// Opens an entry with `O_PATH`, as a starting point for further calls. This needs no read permission.
    public static final int PLACE = PATH_ONLY | NO_FOLLOW | CLOSE_ON_EXEC;

    public static final int PLACE_DIRECTORY = PLACE | DIRECTORY;
    public static final int READ_DIRECTORY = DIRECTORY | NO_FOLLOW | NONBLOCK | CLOSE_ON_EXEC;

    private OpenFlags() {}
}
