package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A directory on a [SimulatedDisk] that a process has opened. Just before each operation, the process may
/// be killed and simulated programs may change the disk.
final class SimulatedFolderRoot implements FolderRoot {
    private final DiskProcess process;
    private final SimulatedDisk disk;
    private final SimulatedDisk.Inode top;
    private final Path location;

    SimulatedFolderRoot(DiskProcess process, SimulatedDisk disk, SimulatedDisk.Inode top, Path location) {
        this.process = process;
        this.disk = disk;
        this.top = top;
        this.location = location;
    }

    SimulatedDisk.Inode top() {
        return top;
    }

    @Override
    public Path location() {
        return location;
    }

    @Override
    public boolean isInPlace() {
        process.looks("isInPlace", RelativePath.ROOT);
        return true;
    }

    /// Always reports that the marker which identifies the folder exists. No simulated program removes this
    /// marker.
    @Override
    public Bytes marker() {
        process.looks("marker", RelativePath.ROOT);
        return Bytes.EMPTY;
    }

    @Override
    public void setMarker(Bytes text) {
        throw new IllegalStateException("the folder has its marker: " + location);
    }

    @Override
    public @Nullable Bytes ageNote(RelativePath directory) {
        return top.ageNote;
    }

    @Override
    public void setAgeNote(RelativePath directory, Bytes text) {
        disk.setAgeNote(top, text);
    }

    @Override
    public @Nullable Stamp stat(RelativePath path) throws FolderException {
        process.looks("stat", path);
        if (path.isRoot()) {
            return top.stamp();
        }
        SimulatedDisk.Inode at = top;
        for (int i = 0; i < path.depth(); i++) {
            SimulatedDisk.Dentry next =
                    at.kind == Kind.DIRECTORY ? at.children.get(path.names().get(i)) : null;
            if (next == null) {
                return null;
            }
            at = next.inode;
        }
        return at.stamp();
    }

    @Override
    public Stamp withLists(RelativePath path, Stamp stamp) throws FolderException {
        return stamp.completedBy(disk.existing(top, path, "getxattr").inode.stampWithLists());
    }

    @Override
    public @Nullable LocalAttributes localAttributes(RelativePath path) throws FolderException {
        SimulatedDisk.Dentry there = disk.find(top, path, "listxattr");
        return there == null ? null : there.inode.extended;
    }

    @Override
    public List<DirectoryItem> list(RelativePath directory) throws FolderException {
        process.looks("list", directory);
        List<DirectoryItem> items = new ArrayList<>();
        disk.directory(top, directory, "list")
                .children
                .forEach((name, dentry) -> items.add(new DirectoryItem(name.bytes(), dentry.inode.kind)));
        return items;
    }

    @Override
    public Bytes readlink(RelativePath path) throws FolderException {
        process.looks("readlink", path);
        SimulatedDisk.Inode inode = disk.existing(top, path, "read symlink").inode;
        if (inode.kind != Kind.SYMLINK) {
            throw FolderException.of(Errno.UNSUPPORTED, "read symlink", path);
        }
        return inode.target;
    }

    @Override
    public long clockTickNanos(RelativePath directory) {
        return disk.tickNanos() == 1 ? 0 : 2 * disk.tickNanos();
    }

    @Override
    public FreeSpace freeSpace() {
        return process.node().map(node -> node.machine().diskSpace().free()).orElse(new FreeSpace(0, 0, 0, 0));
    }

    @Override
    public FileHandle openRead(RelativePath path) throws FolderException {
        return new SimulatedFileHandle(process, disk, regular(path), path, false);
    }

    @Override
    public FileHandle openAppend(RelativePath path) throws FolderException {
        return new SimulatedFileHandle(process, disk, regular(path), path, true).appending();
    }

    @Override
    public FileHandle openWrite(RelativePath path) throws FolderException {
        return new SimulatedFileHandle(process, disk, regular(path), path, true);
    }

    private SimulatedDisk.Dentry regular(RelativePath path) throws FolderException {
        process.looks("open", path);
        SimulatedDisk.Dentry dentry = disk.existing(top, path, "open");
        if (dentry.inode.isLeased) {
            throw FolderException.of(Errno.TRY_AGAIN, "open", path);
        }
        switch (dentry.inode.kind) {
            case FILE -> {}
            case DIRECTORY -> throw FolderException.of(Errno.IS_DIRECTORY, "open", path);
            case SYMLINK -> throw FolderException.of(Errno.LOOP, "open", path);
            case SPECIAL -> throw FolderException.of(Errno.NOT_REGULAR, "open", path);
        }
        return dentry;
    }

    @Override
    public FileHandle createExclusive(RelativePath path, int mode) throws FolderException {
        process.changes("create", path);
        process.node().ifPresent(node -> node.ledger().madeInside(node.machine(), this, path));
        SimulatedDisk.Dentry dentry = disk.createFile(top, path, mode);
        return new SimulatedFileHandle(process, disk, dentry, path, true);
    }

    @Override
    public void mkdir(RelativePath path, int mode) throws FolderException {
        process.changes("mkdir", path);
        disk.createDirectory(top, path, mode);
    }

    @Override
    public void rmdir(RelativePath path) throws FolderException {
        process.changes("rmdir", path);
        SimulatedDisk.Inode removed = disk.existing(top, path, "remove directory").inode;
        disk.removeDirectory(top, path);
        process.node().ifPresent(node -> node.left(this, path, removed));
    }

    @Override
    public void unlink(RelativePath path) throws FolderException {
        process.changes("unlink", path);
        process.node()
                .filter(node -> top == node.machine().state())
                .ifPresent(node -> node.ledger().unlinks(node.machine(), disk.findOrNull(top, path)));
        disk.unlink(top, path);
    }

    @Override
    public void symlink(Bytes target, RelativePath path) throws FolderException {
        process.changes("symlink", path);
        disk.createSymlink(top, path, target);
    }

    @Override
    public void rename(RelativePath source, FolderRoot to, RelativePath target, RenameMode mode)
            throws FolderException {
        SimulatedFolderRoot other = (SimulatedFolderRoot) to;
        process.changes(mode + " " + source + " ->", target);
        disk.rename(top, source, other.top, target, mode);
        process.node().ifPresent(node -> node.ledger().renamed(node.machine(), this, source, other, target));
        process.node().ifPresent(node -> node.left(this, source, disk.there(other.top, target)));
        if (mode == RenameMode.EXCHANGE) {
            process.node().ifPresent(node -> node.ledger().renamed(node.machine(), other, target, this, source));
            process.node().ifPresent(node -> node.left(other, target, disk.there(top, source)));
        }
    }

    @Override
    public void link(RelativePath existing, FolderRoot to, RelativePath added) throws FolderException {
        SimulatedFolderRoot other = (SimulatedFolderRoot) to;
        process.changes("link " + existing + " ->", added);
        disk.link(disk.existing(top, existing, "link").inode, other.top, added);
    }

    @Override
    public Stamp ownedByProcess(Stamp stamp) {
        return stamp.ownedBy(0, 0);
    }

    @Override
    public EntryPermissions rights(RelativePath path, Stamp expected) {
        return new EntryPermissions() {
            @Override
            public boolean chown(int owner, int group) throws FolderException {
                process.changes("chown", path);
                disk.setOwner(there(), owner, group);
                return true;
            }

            @Override
            public int setDirectoryBits(int bits) throws FolderException {
                if (there().inode.stamp().directoryBits() != bits) {
                    process.changes("chmod", path);
                    disk.setDirectoryBits(there(), bits);
                }
                return bits;
            }

            @Override
            public void setMode(int mode) throws FolderException {
                there();
                chmod(path, mode);
            }

            @Override
            public boolean setLists(int mode, String lists) throws FolderException {
                process.changes("setxattr", path);
                disk.setLists(there(), mode, lists);
                return true;
            }

            @Override
            public boolean setExtended(Bytes name, @Nullable Bytes value) throws FolderException {
                process.changes("setxattr", path);
                disk.setExtended(there(), name, value);
                return true;
            }

            private SimulatedDisk.Dentry there() throws FolderException {
                SimulatedDisk.Dentry there = disk.existing(top, path, "set rights of");
                if (!there.inode.stamp().isSameInode(expected)) {
                    throw FolderException.of(Errno.NOT_FOUND, "set rights of", path);
                }
                return there;
            }
        };
    }

    @Override
    public void chmod(RelativePath path, int mode) throws FolderException {
        process.changes("chmod", path);
        SimulatedDisk.Dentry dentry = disk.existing(top, path, "set mode of");
        if (dentry.inode.kind == Kind.SYMLINK) {
            throw FolderException.of(Errno.LOOP, "set mode of", path);
        }
        disk.setMode(dentry, mode);
    }

    @Override
    public void setMtime(RelativePath path, long mtimeNanos) throws FolderException {
        process.changes("setMtime", path);
        disk.setMtime(disk.existing(top, path, "set mtime of"), mtimeNanos);
    }

    @Override
    public void syncfs() throws FolderException {
        process.changes("syncfs", RelativePath.ROOT);
        if (!process.node().map(node -> node.machine().syncAll()).orElseGet(disk.durable()::syncAll)) {
            throw FolderException.of(Errno.DEVICE_FAILED, "sync", location);
        }
    }

    @Override
    public void fsyncDirectory(RelativePath directory) throws FolderException {
        process.changes("fsync directory", directory);
        disk.directory(top, directory, "sync directory");
        disk.durable().syncNames();
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return location.toString();
    }

    @Override
    public DirectoryCacheScope stay() {
        return () -> {};
    }

    @Override
    public LocalAttributes inheritedAttributes(RelativePath path) throws FolderException {
        return LocalAttributes.NONE;
    }

    @Override
    public void forEachItem(RelativePath directory, ItemVisitor visitor) throws IOException {
        for (DirectoryItem item : list(directory)) {
            if (!visitor.visit(item)) {
                return;
            }
        }
    }

    @Override
    public boolean joinQuota(RelativePath file, FolderRoot to, RelativePath directory) throws FolderException {
        return false;
    }
}
