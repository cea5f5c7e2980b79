package dev.lockstep.disk.linux;

/// The system calls that Lockstep uses, with their numbers on x86-64 and on aarch64 (which uses the generic table).
public enum SystemCall {
    CLOSE(3, 57),
    COPY_FILE_RANGE(326, 285),
    EVENTFD2(290, 19),
    FADVISE64(221, 223),
    FALLOCATE(285, 47),
    FCHMOD(91, 52),
    FCHMODAT(268, 53),
    FCHMODAT2(452, 452),
    FCHOWN(93, 55),
    FCHOWNAT(260, 54),
    FCNTL(72, 25),
    FDATASYNC(75, 83),
    FGETXATTR(193, 10),
    FLISTXATTR(196, 13),
    FLOCK(73, 32),
    FREMOVEXATTR(199, 16),
    FSETXATTR(190, 7),
    FSTATFS(138, 44),
    FSYNC(74, 82),
    FTRUNCATE(77, 46),
    GETDENTS64(217, 61),
    GETEGID(108, 177),
    GETEUID(107, 175),
    GETXATTR(191, 8),
    INOTIFY_ADD_WATCH(254, 27),
    INOTIFY_INIT1(294, 26),
    INOTIFY_RM_WATCH(255, 28),
    IOCTL(16, 29),
    KILL(62, 129),
    LGETXATTR(192, 9),
    LINKAT(265, 37),
    LLISTXATTR(195, 12),
    LSEEK(8, 62),
    MKDIRAT(258, 34),
    MOUNT(165, 40),
    OPENAT(257, 56),
    OPENAT2(437, 437),
    PPOLL(271, 73),
    PRCTL(157, 167),
    PREAD64(17, 67),
    PWRITE64(18, 68),
    READ(0, 63),
    READLINKAT(267, 78),
    RECVFROM(45, 207),
    REMOVEXATTR(197, 14),
    RENAMEAT2(316, 276),
    SENDTO(44, 206),
    SETFSUID(122, 151),
    SETXATTR(188, 5),
    SOCKET(41, 198),
    STATX(332, 291),
    SYMLINKAT(266, 36),
    SYNC_FILE_RANGE(277, 84),
    SYNCFS(306, 267),
    UMOUNT2(166, 39),
    UNLINKAT(263, 35),
    UTIMENSAT(280, 88),
    WRITE(1, 64);

    private final long number;

    SystemCall(int x86, int aarch64) {
        this.number = Architecture.IS_AARCH64 ? aarch64 : x86;
    }

    long number() {
        return number;
    }
}
