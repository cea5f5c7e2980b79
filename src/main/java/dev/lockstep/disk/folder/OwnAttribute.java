package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The extended attributes that a node keeps on directories of its folder.
enum OwnAttribute {
    MARKER("user.lockstep", "marker"),
    AGE("user.lockstep.age", "age note");

    private final String attribute;
    private final String noun;

    OwnAttribute(String attribute, String noun) {
        this.attribute = attribute;
        this.noun = noun;
    }

    /// @return null if the attribute is not set, or the file system does not support extended attributes
    @Nullable
    Bytes read(Scratch scratch, int directory, Path location) throws FolderException {
        MemorySegment text = scratch.io();
        long name = scratch.put(Bytes.utf8(attribute));
        long size = NativeCalls.call(scratch, SystemCall.FGETXATTR, directory, name, text.address(), Scratch.IO_BYTES);
        Errno errno = size < 0 ? Errno.of((int) -size) : null;
        if (errno == Errno.NO_ATTRIBUTE || errno == Errno.UNSUPPORTED) {
            return null;
        }
        NativeFolderRoot.require(size, "read the " + noun + " of", location);
        return Bytes.wrap(text.asSlice(0, size).toArray(ValueLayout.JAVA_BYTE));
    }

    long write(Scratch scratch, int directory, Bytes text, Path location) throws FolderException {
        long name = scratch.put(Bytes.utf8(attribute));
        long value = scratch.putSecond(text);
        return NativeFolderRoot.require(
                NativeCalls.call(scratch, SystemCall.FSETXATTR, directory, name, value, text.size(), 0, 0),
                "write the " + noun + " of",
                location);
    }
}
