package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import org.jspecify.annotations.Nullable;

/// Implements [EntryPermissions] for an entry that is identified by its path in a [NativeFolderRoot].
final class PathPermissions implements EntryPermissions {
    private static final int WORKING_DIRECTORY = -100;

    private final NativeFolderRoot root;
    private final RelativePath path;
    private final @Nullable Stamp expected;

    /// @param expected the stat data of the only inode that may be changed, or null to accept any inode
    PathPermissions(NativeFolderRoot root, RelativePath path, @Nullable Stamp expected) {
        this.root = root;
        this.path = path;
        this.expected = expected;
    }

    @Override
    public boolean chown(int owner, int group) throws FolderException {
        String operation = "set owner of";
        return root.atPlace(operation, path, expected, (scratch, place, _) -> {
            long done = NativeCalls.call(
                    scratch, SystemCall.FCHOWNAT, place, scratch.putNothing(), owner, group, Statx.EMPTY_PATH, 0);
            return NativeFolderRoot.isAllowed(done, operation, path);
        });
    }

    @Override
    public void setMode(int mode) throws FolderException {
        root.atPlace("set mode of", path, expected, (scratch, place, stamp) -> {
            chmod(scratch, place, stamp, mode, path);
            return true;
        });
    }

    @Override
    public boolean setLists(int mode, String lists) throws FolderException {
        NativeFolderRoot.requirePermissionBits(mode);
        return root.atPlace("set access control list of", path, expected, (scratch, place, stamp) -> {
            if (stamp.kind() == Kind.FILE && (stamp.mode() & ~Attributes.MODE_MASK) != 0) {
                chmod(scratch, place, stamp, stamp.mode() & Attributes.MODE_MASK, path);
            }
            AclAttributes.Call set = (name, value, size) -> NativeCalls.call(
                    scratch, SystemCall.SETXATTR, scratch.putDescriptor(place), name, value, size, 0, 0);
            return AclAttributes.write(scratch, stamp.kind(), mode, lists, set, path);
        });
    }

    @Override
    public int setDirectoryBits(int bits) throws FolderException {
        Stamp before = root.atPlace("set mode of", path, expected, (scratch, place, stamp) -> {
            if (stamp.kind() == Kind.DIRECTORY && stamp.directoryBits() != bits) {
                setAllBits(scratch, place, stamp.withDirectoryBits(bits).mode(), path);
            }
            return stamp;
        });
        return before.directoryBits() == bits
                ? bits
                : root.atPlace("read mode of", path, expected, (_, _, stamp) -> stamp.directoryBits());
    }

    @Override
    public boolean setExtended(Bytes name, @Nullable Bytes value) throws FolderException {
        return root.atPlace("set extended attributes of", path, expected, (scratch, place, _) -> {
            LocalAttributes.Call call = (set, key, bytes, size) ->
                    NativeCalls.call(scratch, set, scratch.putDescriptor(place), key, bytes, size, 0, 0);
            return LocalAttributes.write(scratch, name, value, SystemCall.SETXATTR, SystemCall.REMOVEXATTR, call);
        });
    }

    /// @param place an `O_PATH` descriptor of the entry
    private static void chmod(Scratch scratch, int place, Stamp stamp, int mode, RelativePath path)
            throws FolderException {
        NativeFolderRoot.requirePermissionBits(mode);
        if (stamp.kind() == Kind.SYMLINK) {
            throw FolderException.of(Errno.LOOP, "set mode of", path);
        }
        int all = stamp.allowing(mode, null).mode();
        // A call without an effect would still cause an inotify event, and with it a scan.
        if (all != stamp.mode()) {
            setAllBits(scratch, place, all, path);
        }
    }

    private static void setAllBits(Scratch scratch, int place, int all, RelativePath path) throws FolderException {
        long done = NativeCalls.call(scratch, SystemCall.FCHMODAT2, place, scratch.putNothing(), all, Statx.EMPTY_PATH);
        if (done < 0 && Errno.of((int) -done) == Errno.UNSUPPORTED) {
            // Fall back to fchmodat(2), because kernels before 6.6 and some seccomp filters do not support
            // fchmodat2.
            done = NativeCalls.call(
                    scratch, SystemCall.FCHMODAT, WORKING_DIRECTORY, scratch.putDescriptor(place), all, 0);
        }
        NativeFolderRoot.require(done, "set mode of", path);
    }
}
