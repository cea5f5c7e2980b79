package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.Scratch;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Set;

/// Reads and writes the extended attributes that contain access control lists (linux/posix_acl_xattr.h).
final class AclAttributes {
    private static final MemorySegment ACCESS = Arena.global().allocateFrom("system.posix_acl_access");
    private static final MemorySegment DEFAULT = Arena.global().allocateFrom("system.posix_acl_default");
    /// The errno ERANGE, which means that the buffer is too small.
    private static final int TOO_SMALL = 34;

    /// The errors with which file systems refuse a list that they cannot hold: E2BIG, ENOSPC and ERANGE.
    private static final Set<Integer> TOO_LONG = Set.of(7, 28, TOO_SMALL);

    private AclAttributes() {}

    /// A system call that reads or writes an extended attribute of an entry.
    @FunctionalInterface
    interface Call {
        /// @param name the address of the attribute's name
        /// @param value the address of a buffer of `size` bytes
        long on(long name, long value, long size);
    }

    /// Reads the access control lists of an entry, and returns them in the text form of `Stamp.lists`.
    static String read(Scratch scratch, Kind kind, Call get, Object path) throws FolderException {
        AccessList access = read(scratch, ACCESS, get, path);
        AccessList defaults = kind == Kind.DIRECTORY ? read(scratch, DEFAULT, get, path) : AccessList.NONE;
        return new AccessLists(access, defaults).toString();
    }

    private static AccessList read(Scratch scratch, MemorySegment name, Call get, Object path) throws FolderException {
        MemorySegment value = scratch.struct();
        long size = get.on(name.address(), value.address(), value.byteSize());
        if (size == -TOO_SMALL) {
            value = scratch.io();
            size = get.on(name.address(), value.address(), value.byteSize());
        }
        if (size < 0) {
            Errno errno = Errno.of((int) -size);
            if (errno == Errno.NO_ATTRIBUTE || errno == Errno.UNSUPPORTED) {
                return AccessList.NONE;
            }
        }
        long bytes = NativeFolderRoot.require(size, "read access control list of", path);
        return AccessList.decode(value.asSlice(0, bytes).asByteBuffer());
    }

    /// Sets the mode and the access control lists of an entry, as [EntryPermissions#setLists] describes.
    static boolean write(Scratch scratch, Kind kind, int mode, String lists, Call set, Object path)
            throws FolderException {
        AccessLists all = AccessLists.parse(lists);
        AccessList access = all.access().isEmpty() ? AccessList.of(mode) : all.access();
        return write(scratch, ACCESS, access, set, path)
                && (kind != Kind.DIRECTORY || write(scratch, DEFAULT, all.defaults(), set, path));
    }

    private static boolean write(Scratch scratch, MemorySegment name, AccessList list, Call set, Object path)
            throws FolderException {
        MemorySegment value = MemorySegment.ofBuffer(list.encode());
        long done = set.on(name.address(), scratch.io().copyFrom(value).address(), value.byteSize());
        boolean isTooLong = !list.named().isEmpty() && TOO_LONG.contains((int) -done);
        return !isTooLong && NativeFolderRoot.isAllowed(done, "set access control list of", path);
    }
}
