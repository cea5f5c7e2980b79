package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// An open directory. The handle still refers to the same directory after the directory is moved. Not
/// thread-safe.
public final class DirectoryHandle implements AutoCloseable {
    private static final int NAME_OFFSET = 19;

    private final RelativePath path;
    private final Descriptor descriptor;
    private final DiskNumbers numbers;

    DirectoryHandle(RelativePath path, Descriptor descriptor, DiskNumbers numbers) {
        this.path = path;
        this.descriptor = descriptor;
        this.numbers = numbers;
    }

    /// Returns all entries except `.` and `..`, in no particular order. Call this only once for each handle,
    /// because the kernel continues reading where the last call ended.
    ///
    /// @throws FolderException if the directory cannot be read, even if some entries have been read already
    public List<DirectoryItem> list() throws FolderException {
        List<DirectoryItem> items = new ArrayList<>();
        boolean hasMore = true;
        while (hasMore) {
            hasMore = readNext(items);
        }
        return items;
    }

    /// Adds the next batch of entries, as returned by one system call, to `items`.
    ///
    /// @return false at the end of the directory
    public boolean readNext(List<DirectoryItem> items) throws FolderException {
        return descriptor.use((scratch, number) -> {
            long bytes = NativeCalls.call(
                    scratch, SystemCall.GETDENTS64, number, scratch.io().address(), Scratch.IO_BYTES, 0);
            decode(scratch.copyOfIo(NativeFolderRoot.require(bytes, "list", path)), items);
            return bytes > 0;
        });
    }

    /// Like [#list], but passes each entry to a callback, together with its stat data if that can be read.
    void look(FolderRoot.Look look) throws FolderException {
        for (List<DirectoryItem> items = new ArrayList<>(); readNext(items); items.clear()) {
            look(items, look);
        }
    }

    private void look(List<DirectoryItem> items, FolderRoot.Look look) {
        descriptor.use((scratch, number) -> {
            for (DirectoryItem item : items) {
                boolean isRead = item.isNameable()
                        && item.kind() != Kind.DIRECTORY
                        && Statx.read(scratch, number, scratch.put(item.name())) >= 0;
                look.at(item, isRead ? numbers.stamp(new Statx(scratch)) : null);
            }
            return true;
        });
    }

    /// Decodes the records of getdents64(2). Each record has the inode (8 bytes), the offset (8), the record
    /// length (2), the file type (1) and the zero-terminated name.
    private static void decode(byte[] all, List<DirectoryItem> items) {
        ByteBuffer records = ByteBuffer.wrap(all).order(ByteOrder.nativeOrder());
        for (int at = 0; at < all.length; at += records.getChar(at + 16)) {
            int end = at + NAME_OFFSET;
            while (all[end] != 0) {
                end++;
            }
            byte[] name = Arrays.copyOfRange(all, at + NAME_OFFSET, end);
            if (!isDots(name)) {
                items.add(new DirectoryItem(Bytes.wrap(name), Kind.ofDirectoryType(all[at + NAME_OFFSET - 1])));
            }
        }
    }

    private static boolean isDots(byte[] name) {
        return name[0] == '.' && (name.length == 1 || (name.length == 2 && name[1] == '.'));
    }

    /// Makes the names in the directory durable.
    public void fsync() throws FolderException {
        NativeFolderRoot.require(descriptor.call(SystemCall.FSYNC, 0, 0, 0), "sync directory", path);
    }

    /// Makes all writes to the directory's file system durable.
    void syncfs() throws FolderException {
        NativeFolderRoot.require(descriptor.call(SystemCall.SYNCFS, 0, 0, 0), "sync file system of", path);
    }

    RelativePath path() {
        return path;
    }

    Descriptor descriptor() {
        return descriptor;
    }

    @Override
    public void close() {
        descriptor.close();
    }
}
