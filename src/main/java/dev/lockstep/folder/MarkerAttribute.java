package dev.lockstep.folder;

import dev.lockstep.linux.Errno;
import dev.lockstep.linux.NativeCalls;
import dev.lockstep.linux.Scratch;
import dev.lockstep.linux.SystemCall;
import dev.lockstep.model.Bytes;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The extended attribute of a directory that contains the folder's marker.
final class MarkerAttribute {
    private static final Bytes NAME = Bytes.utf8("user.lockstep");

    private MarkerAttribute() {}

    /// @return null if there is none, or the file system has no extended attributes
    static @Nullable Bytes read(Scratch scratch, int directory, Path location) throws FolderException {
        MemorySegment text = scratch.io();
        long size = NativeCalls.call(
                scratch, SystemCall.FGETXATTR, directory, scratch.put(NAME), text.address(), Scratch.IO_BYTES);
        Errno errno = size < 0 ? Errno.of((int) -size) : null;
        if (errno == Errno.NO_ATTRIBUTE || errno == Errno.UNSUPPORTED) {
            return null;
        }
        NativeFolderRoot.require(size, "read the marker of", location);
        return Bytes.wrap(text.asSlice(0, size).toArray(ValueLayout.JAVA_BYTE));
    }

    static long write(Scratch scratch, int directory, Bytes text, Path location) throws FolderException {
        long name = scratch.put(NAME);
        long value = scratch.putSecond(text);
        return NativeFolderRoot.require(
                NativeCalls.call(scratch, SystemCall.FSETXATTR, directory, name, value, text.size(), 0, 0),
                "write the marker of",
                location);
    }
}
