package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.nio.ByteBuffer;
import java.util.List;

/// An open regular file, from [FolderRoot#openRead] (read-only) or [FolderRoot#createExclusive]. It remains the
/// same file when it is renamed. Any thread; there is no current position, every call names its own.
///
/// Every operation throws [FolderException] ([Errno#DEVICE_FAILED] if the disk fails, [Errno#NO_SPACE]) and, after
/// [#close()], [IllegalStateException].
public interface FileHandle extends Rights, AutoCloseable {
    /// The path the file was opened at.
    RelativePath path();

    /// The current stamp of the open file. It has zero links if the file has been deleted.
    Stamp stamp() throws FolderException;

    /// Like [#stamp], with access control lists.
    Stamp stampWithLists() throws FolderException;

    /// Reads once into the rest of `target`, up to 64 KiB unless the buffer is direct.
    ///
    /// @return number of bytes read, `>= 1`; -1 at the end of the file; 0 if `target` is full
    int read(ByteBuffer target, long offset) throws FolderException;

    /// Writes all of `source` at `offset`. Not durable on return.
    void write(ByteBuffer source, long offset) throws FolderException;

    /// Copies up to `bytes` bytes into an empty file, in the kernel if possible. File systems that support it
    /// share the blocks. Holes are kept. Not durable on return.
    ///
    /// @param target open for writing
    /// @return number of bytes copied; less than `bytes` only at the end of this file
    long copyTo(FileHandle target, long bytes) throws FolderException;

    /// The size of the file without its holes.
    default long dataBytes() throws FolderException {
        return stamp().sizeBytes();
    }

    /// Truncates the file, or extends it with zeros.
    void truncate(long sizeBytes) throws FolderException;

    /// @param mtimeNanos nanoseconds since 1970; the file system may round it
    void setMtime(long mtimeNanos) throws FolderException;

    /// Makes content and attributes durable. For the name, see [FolderRoot#fsyncDirectory].
    void fsync() throws FolderException;

    /// Makes the content and the size durable.
    void datasync() throws FolderException;

    /// Starts writing to the disk, so that a later [#datasync] is faster.
    default void beginToSync() throws FolderException {}

    /// Waits until the disk has written the content. Not durable on return, but if several files are written out
    /// first, the journal is written only once for all their [#datasync].
    default void awaitWritten() throws FolderException {}

    /// Whether any process, including this one, has the file open for writing or mapped shared and writable. The
    /// check takes a lease and returns it at once; a program that opens the file for writing at that moment waits
    /// as long. If the kernel grants no lease, the open files of all processes are searched, which takes
    /// milliseconds.
    ///
    /// @throws FolderException [Errno#PERMISSION] for files of others; [Errno#UNSUPPORTED] if there are no leases
    ///     and some processes cannot be searched
    /// @throws IllegalStateException if this handle itself is open for writing
    boolean hasOpenWriters() throws FolderException;

    /// The processes that have the file open for writing, each as "name (pid 123)", as far as they can be found.
    default List<String> writingPrograms() throws FolderException {
        return List.of();
    }

    /// Like [#hasOpenWriters], but programs that open the file for writing later wait until this handle is closed.
    ///
    /// @return false if a program has the file open for writing
    boolean tryToHoldOffWriters() throws FolderException;

    /// Whether [#tryToHoldOffWriters] has got a lease. Without one, a program in another container or of another user
    /// may
    /// have the file open unnoticed.
    boolean isLeased();

    /// Whether a program is waiting to open the file for writing since [#tryToHoldOffWriters].
    boolean isAwaited() throws FolderException;

    /// Makes the next write to these bytes through a shared mapping update the file's stamp. The kernel updates it
    /// only for the first write to a mapped page after the page was written to disk, so this call writes the pages
    /// to disk. Has no effect on file systems in memory.
    default void exposeMappedWrites(long offset, long bytes) throws FolderException {}

    /// Drops cached contents, so that the next read comes from the disk if the system allows it. Bytes that are
    /// not on the disk yet remain cached.
    default void forgetCached() throws FolderException {}

    @Override
    void close();
}
