package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A file on a [SimulatedDisk] that a process has opened.
final class SimulatedFileHandle implements FileHandle {
    private final DiskProcess process;
    private final SimulatedDisk disk;
    private final SimulatedDisk.Dentry dentry;
    private final RelativePath path;
    private final boolean isWriting;
    private boolean isAppending;
    private boolean isRaced;
    private boolean isClosed;
    private int opened;
    private boolean hasReadLease;
    private boolean hasWriteLease;
    private boolean hasLock;

    SimulatedFileHandle(
            DiskProcess process,
            SimulatedDisk disk,
            SimulatedDisk.Dentry dentry,
            RelativePath path,
            boolean isWriting) {
        this.process = process;
        this.disk = disk;
        this.dentry = dentry;
        this.path = path;
        this.isWriting = isWriting;
        disk.opened(dentry.inode, isWriting);
        process.node().ifPresent(node -> node.opened(this));
    }

    @Override
    public RelativePath path() {
        return path;
    }

    @Override
    public Stamp stamp() {
        process.looks("fstat", path);
        return dentry.inode.stamp();
    }

    @Override
    public int read(ByteBuffer target, long offset) {
        process.looks("read", path);
        if (!target.hasRemaining()) {
            return 0;
        }
        int left = (int) Math.max(0, dentry.inode.bytes.length - offset);
        if (left == 0) {
            return -1;
        }
        int size = Math.min(left, target.remaining());
        target.put(dentry.inode.bytes, (int) offset, size);
        return size;
    }

    SimulatedFileHandle appending() {
        isAppending = true;
        return this;
    }

    private void append(ByteBuffer source, int size) {
        byte[] seen = dentry.inode.bytes;
        process.changes("append", path);
        byte[] before = dentry.inode.bytes;
        byte[] bytes = Arrays.copyOf(before, before.length + size);
        source.get(bytes, before.length, size);
        disk.setBytes(dentry, bytes);
        isRaced |= !Arrays.equals(seen, before);
        process.node().ifPresent(node -> node.ledger().appended(node.machine(), dentry.inode, isRaced));
    }

    @Override
    public void write(ByteBuffer source, long offset) throws FolderException {
        if (process.node().isPresent()) {
            process.node().get().machine().diskSpace().requireWritable(path, offset + source.remaining());
        }
        if (isAppending) {
            process.node().ifPresent(node -> node.ledger().growth().beginsToAppend(dentry.inode));
            // Append in two halves, because a kill can interrupt a real write between two pages.
            append(source, source.remaining() / 2);
            process.node().ifPresent(SimulatedProcess::appendedHalf);
            append(source, source.remaining());
            process.node().ifPresent(node -> node.ledger().growth().appendedByNode(node.machine(), dentry.inode));
            return;
        }
        process.changes("write", path);
        process.node().ifPresent(node -> node.ledger().writes(node.machine(), dentry.inode, path));
        int size = source.remaining();
        byte[] bytes = Arrays.copyOf(dentry.inode.bytes, Math.max(dentry.inode.bytes.length, (int) offset + size));
        source.get(bytes, (int) offset, size);
        disk.setBytes(dentry, bytes);
        process.node()
                .filter(SimulatedProcess::isReading)
                .ifPresent(node -> node.ledger().received(node.machine(), dentry.inode, path));
    }

    @Override
    public long copyTo(FileHandle target, long bytes) throws FolderException {
        long copied = Math.min(bytes, dentry.inode.bytes.length);
        ((SimulatedFileHandle) target).write(ByteBuffer.wrap(dentry.inode.bytes, 0, (int) copied), 0);
        return copied;
    }

    @Override
    public void allocate(long bytes) {
        process.changes("fallocate", path);
    }

    @Override
    public void truncate(long sizeBytes) {
        process.changes("truncate", path);
        process.node().ifPresent(node -> node.ledger().writes(node.machine(), dentry.inode, path));
        disk.setBytes(dentry, Arrays.copyOf(dentry.inode.bytes, (int) sizeBytes));
    }

    @Override
    public Stamp stampWithLists() {
        process.looks("fstat", path);
        return dentry.inode.stampWithLists();
    }

    @Override
    public LocalAttributes localAttributes() {
        return dentry.inode.extended;
    }

    @Override
    public boolean setExtended(Bytes name, @Nullable Bytes value) {
        process.changes("fsetxattr", path);
        disk.setExtended(dentry, name, value);
        return true;
    }

    @Override
    public boolean chown(int owner, int group) {
        process.changes("fchown", path);
        disk.setOwner(dentry, owner, group);
        return true;
    }

    @Override
    public boolean setLists(int mode, String lists) {
        process.changes("fsetxattr", path);
        disk.setLists(dentry, mode, lists);
        return true;
    }

    @Override
    public void setMode(int mode) {
        process.changes("fchmod", path);
        disk.setMode(dentry, mode);
    }

    @Override
    public void setMtime(long mtimeNanos) {
        process.changes("futimens", path);
        disk.setMtime(dentry, mtimeNanos);
    }

    @Override
    public void fsync() {
        process.changes("fsync", path);
        disk.durable().sync(dentry.inode);
    }

    @Override
    public void datasync() {
        process.changes("datasync", path);
        disk.durable().sync(dentry.inode);
    }

    @Override
    public boolean hasOpenWriters() throws FolderException {
        process.looks("lease", path);
        if (!isLeased()) {
            throw FolderException.of(Errno.PERMISSION, "lease", path);
        }
        return dentry.inode.writers > 0;
    }

    @Override
    public boolean tryToHoldOffWriters() throws FolderException {
        opened = dentry.inode.opened;
        boolean isAlone = !hasOpenWriters();
        if (isAlone && !hasReadLease) {
            hasReadLease = true;
            dentry.inode.readLeases++;
        }
        return isAlone;
    }

    @Override
    public boolean tryToHoldOffAll() {
        process.looks("lease", path);
        hasWriteLease = isLeased() && dentry.inode.handles == 1;
        dentry.inode.isLeased |= hasWriteLease;
        return hasWriteLease || !isLeased();
    }

    @Override
    public boolean tryLock(long offset, long bytes, boolean isExclusive) {
        process.looks("lock", path);
        hasLock = !dentry.inode.isLockedByProgram;
        dentry.inode.isLockedByNode |= hasLock;
        return hasLock;
    }

    @Override
    public boolean isLockRefused(long offset, long bytes, boolean isExclusive) {
        process.looks("lock", path);
        return dentry.inode.isLockedByProgram;
    }

    @Override
    public boolean isLeased() {
        return process.node().map(node -> node.machine().hasLeases()).orElse(true);
    }

    /// Returns whether a program has opened the file for writing since the lease was taken. Unlike a real
    /// program, a simulated program does not block on the lease, so it may already have closed the file again.
    @Override
    public boolean isAwaited() {
        return isLeased() && dentry.inode.opened != opened;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            dentry.inode.isLeased &= !hasWriteLease;
            dentry.inode.readLeases -= hasReadLease ? 1 : 0;
            dentry.inode.isLockedByNode &= !hasLock;
            process.node().ifPresent(node -> node.closed(this));
            disk.closed(dentry, isWriting);
        }
    }

    @Override
    public long dataBytes() throws FolderException {
        return stamp().sizeBytes();
    }

    @Override
    public List<String> writingPrograms() throws FolderException {
        return List.of();
    }
}
