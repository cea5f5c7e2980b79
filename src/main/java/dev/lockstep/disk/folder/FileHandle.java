package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An open regular file, as returned by [FolderRoot#openRead] (read-only) or [FolderRoot#createExclusive]. The
/// handle still refers to the same file after a rename. There is no current position, so every call passes its
/// own offset. Thread-safe.
///
/// Every operation can throw [FolderException], for example with [Errno#DEVICE_FAILED] if the disk fails or with
/// [Errno#NO_SPACE]. After [#close()], every operation throws [IllegalStateException].
public interface FileHandle extends EntryPermissions, AutoCloseable {
    RelativePath path();

    /// Returns the current stat data of the open file. The link count is zero if the file has been deleted.
    Stamp stamp() throws FolderException;

    /// Like [#stamp], but also reads the access control lists.
    Stamp stampWithLists() throws FolderException;

    /// Returns the extended attributes of the file, or null if they cannot be read.
    @Nullable
    LocalAttributes localAttributes();

    /// Performs one read into the remaining space of `target`. Reads at most 64 KiB unless the buffer is direct.
    ///
    /// @return the number of bytes read, `>= 1`; -1 at the end of the file; 0 if `target` is full
    int read(ByteBuffer target, long offset) throws FolderException;

    /// Writes all of `source` at `offset`. The data is not yet durable when the method returns.
    void write(ByteBuffer source, long offset) throws FolderException;

    /// Copies up to `bytes` bytes into an empty file, inside the kernel if possible. File systems that support
    /// reflinks share the blocks. Holes are preserved. The copy is not yet durable when the method returns.
    ///
    /// @param target a file that is open for writing
    /// @return the number of bytes copied, which is less than `bytes` only if the end of this file was reached
    long copyTo(FileHandle target, long bytes) throws FolderException;

    /// The size of the file without its holes.
    long dataBytes() throws FolderException;

    /// Truncates the file, or extends it with zeros.
    void truncate(long sizeBytes) throws FolderException;

    /// Allocates disk blocks for this number of bytes, without changing the size of the file.
    ///
    /// @throws FolderException [Errno#UNSUPPORTED] if the file system does not support fallocate(2)
    void allocate(long bytes) throws FolderException;

    /// @param mtimeNanos nanoseconds since 1970; the file system may round it
    void setMtime(long mtimeNanos) throws FolderException;

    /// Makes the content and the attributes durable. To make the name durable, use [FolderRoot#fsyncDirectory].
    void fsync() throws FolderException;

    /// Makes the content and the size durable.
    void datasync() throws FolderException;

    /// Starts writing to the disk, so that a later [#datasync] is faster.
    default void beginToSync() throws FolderException {}

    /// Waits until the data has been sent to the disk, but does not make the data durable. Call this on several
    /// files before calling [#datasync] on each. The syncs then share one commit of the file system's journal.
    default void awaitWritten() throws FolderException {}

    /// Checks whether any process, including this one, has the file open for writing or has a shared writable
    /// mapping of it. The check takes a kernel lease and releases it immediately. A program that opens the file
    /// for writing during the check has to wait for the release. If the kernel does not grant a lease, this
    /// method searches the open files of all processes instead, which takes milliseconds.
    ///
    /// @throws FolderException [Errno#PERMISSION] if the lease is not allowed; [Errno#UNSUPPORTED] if leases are
    ///     not available and some processes cannot be searched
    /// @throws IllegalStateException if this handle itself is open for writing
    boolean hasOpenWriters() throws FolderException;

    /// Returns the processes that are known to have the file open for writing, each in the form "name (pid 123)".
    List<String> writingPrograms() throws FolderException;

    /// Like [#hasOpenWriters], but keeps the kernel's lease on the file, see fcntl(2). A program that later opens
    /// the file for writing has to wait until this handle is closed.
    ///
    /// @return false if a program has the file open for writing
    boolean tryToHoldOffWriters() throws FolderException;

    /// Whether [#tryToHoldOffWriters] obtained a kernel lease. Without a lease, a writer may go undetected if it
    /// runs in another container or as another user.
    boolean isLeased();

    /// Takes a write lease, so that a program that opens the file in any mode has to wait until this handle is
    /// closed.
    ///
    /// @return false if the file is open elsewhere; true without a lease if the kernel grants none
    boolean tryToHoldOffAll() throws FolderException;

    /// Locks a range of bytes until this handle is closed, see "Open file description locks" in fcntl(2).
    ///
    /// @return false if a program holds a conflicting lock
    boolean tryLock(long offset, long bytes, boolean isExclusive) throws FolderException;

    /// Returns whether [#tryLock] would fail, without taking the lock. A length of 0 stands for the rest of the file.
    boolean isLockRefused(long offset, long bytes, boolean isExclusive) throws FolderException;

    /// Whether a program has tried to open the file for writing since [#tryToHoldOffWriters], and is now blocked.
    boolean isAwaited() throws FolderException;

    /// Ensures that the next write to this range through a shared memory mapping updates the file's timestamps.
    /// The kernel updates the timestamps only when a clean page becomes dirty. This method therefore writes the
    /// dirty pages to disk. It has no effect on in-memory file systems.
    default void exposeMappedWrites(long offset, long bytes) throws FolderException {}

    /// Drops the file from the page cache, so that the next read comes from the disk if the system allows it.
    /// Data that has not been written to the disk yet remains cached.
    default void forgetCached() throws FolderException {}

    @Override
    void close();
}
