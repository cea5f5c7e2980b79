package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/// Reads and sets the project quota ids of xfs and ext4, see ioctl_xfs_fsgetxattr(2). A directory with a quota
/// has a project number, which new files inherit. A file with a different project number cannot be renamed into
/// that directory.
final class DirectoryQuota {
    private static final long GET_ATTRIBUTES = 0x801c581fL;
    private static final long SET_ATTRIBUTES = 0x401c5820L;
    private static final int IS_INHERITED = 0x200;
    private static final int PROJECT_OFFSET = 12;
    private static final int NONE = -1;

    private DirectoryQuota() {}

    /// Assigns the project number of a directory to a file.
    ///
    /// @return whether the file's number was changed; false if it already matches, or the directory has no number
    static boolean join(NativeFolderRoot root, RelativePath file, NativeFolderRoot to, RelativePath directory)
            throws FolderException {
        int wanted = to.atPlace("read quota of", directory, null, (scratch, place, _) -> {
            int number = NativeFileHandle.reopen(scratch, place, 0);
            boolean isRead = number >= 0 && isDone(scratch, number, GET_ATTRIBUTES);
            close(scratch, number);
            return isRead && (flags(scratch.struct()) & IS_INHERITED) != 0 ? project(scratch.struct()) : NONE;
        });
        return wanted != NONE
                && root.atPlace("set quota of", file, null, (scratch, place, stamp) -> {
                    int number = stamp.kind() == Kind.FILE ? NativeFileHandle.reopen(scratch, place, 0) : -1;
                    boolean isRead = number >= 0 && isDone(scratch, number, GET_ATTRIBUTES);
                    boolean isOther = isRead && project(scratch.struct()) != wanted;
                    if (isOther) {
                        scratch.struct().set(ValueLayout.JAVA_INT, PROJECT_OFFSET, wanted);
                    }
                    boolean isSet = isOther && isDone(scratch, number, SET_ATTRIBUTES);
                    close(scratch, number);
                    return isSet;
                });
    }

    private static boolean isDone(Scratch scratch, int file, long request) {
        return NativeCalls.call(
                        scratch,
                        SystemCall.IOCTL,
                        file,
                        request,
                        scratch.struct().address(),
                        0)
                >= 0;
    }

    private static void close(Scratch scratch, int number) {
        if (number >= 0) {
            NativeCalls.close(scratch, number);
        }
    }

    private static int flags(MemorySegment attributes) {
        return attributes.get(ValueLayout.JAVA_INT, 0);
    }

    private static int project(MemorySegment attributes) {
        return attributes.get(ValueLayout.JAVA_INT, PROJECT_OFFSET);
    }
}
