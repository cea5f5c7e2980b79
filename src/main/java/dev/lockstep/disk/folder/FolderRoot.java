package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An open directory, with all the operations that Lockstep performs below it. No operation can reach anything
/// outside the directory: each path is resolved from the open directory, and symlinks are never followed, not
/// even in the last component.
///
/// Thread-safe. A change is not yet durable when a method returns, unless the method says otherwise.
///
/// Every operation can throw [FolderException] with the kernel's reason. The reason is [Errno#NOT_FOUND] if the
/// entry or a parent is missing, and [Errno#NOT_DIRECTORY] or [Errno#LOOP] if a parent is not a directory or is a
/// symlink. Operations throw [IllegalStateException] after [#close()]. They also throw it if the root path is
/// passed where an entry below the root is required.
public interface FolderRoot extends AutoCloseable {
    /// The path in the folder that is reserved for the node's own files. The entry at this path is either a
    /// directory, or a file that names the node to which the folder belongs. See [#isMarked].
    RelativePath HIDDEN = RelativePath.of(".lockstep");

    /// The path of a temporary test file or directory that exists briefly while a node starts, see [RenameSupport].
    RelativePath PROBE = RelativePath.of(".lockstep-probe");

    /// Names in the root that are never replicated: [#HIDDEN], [#PROBE], and the directory that ext4 creates in
    /// every file system.
    Set<Name> RESERVED = Set.of(HIDDEN.name(), PROBE.name(), Name.of("lost+found"));

    static boolean isReserved(RelativePath path) {
        return path.depth() == 1 && RESERVED.contains(path.name());
    }

    /// The path at which the root was opened.
    Path location();

    /// Checks whether [#location()] still leads to the open directory. Returns false if the directory was moved,
    /// removed or replaced, or if a file system was mounted or unmounted at that path.
    ///
    /// @throws IOException if this cannot be determined
    boolean isInPlace() throws IOException;

    /// Reads the folder marker. The marker is an extended attribute of the root directory, and identifies the
    /// node to which the folder belongs.
    ///
    /// @return null if there is no marker, or the file system does not support extended attributes
    @Nullable
    Bytes marker() throws FolderException;

    /// Writes or replaces the folder marker, and makes it durable.
    ///
    /// @throws FolderException if the write fails, for example because the file system does not support extended
    ///     attributes or has no space for the marker
    void setMarker(Bytes text) throws FolderException;

    /// Reads the "age note" of a directory. The node uses this extended attribute to detect that a disk was
    /// restored to an older state. The note is stored on the root of the folder, and on the top directory of each
    /// disk that is mounted in the folder.
    ///
    /// @return null if there is no note, or the file system does not support extended attributes
    @Nullable
    Bytes ageNote(RelativePath directory) throws FolderException;

    /// Writes the extended attribute that reveals whether a disk was restored to an older state, see [#ageNote].
    /// The attribute becomes durable with the next sync of the file system.
    void setAgeNote(RelativePath directory, Bytes text) throws FolderException;

    /// Checks whether the root has the marker that names the node to which the folder belongs. The marker is
    /// normally an extended attribute. Without extended attributes, it is either the file [#HIDDEN] or the file
    /// `marker` in the directory [#HIDDEN].
    default boolean isMarked() throws FolderException {
        if (marker() != null) {
            return true;
        }
        Stamp file = stat(HIDDEN);
        if (file != null && file.kind() == Kind.DIRECTORY) {
            file = stat(HIDDEN.child(Name.of("marker")));
        }
        return file != null && file.kind() == Kind.FILE;
    }

    default MountedDisks disks() {
        return MountedDisks.none();
    }

    /// A scope in which recently used directories are kept open for the calling thread, which makes its calls
    /// faster. If such a directory is renamed during the scope, calls with the old path still act on that
    /// directory.
    interface DirectoryCacheScope extends AutoCloseable {
        @Override
        void close();
    }

    /// Starts to keep directories open for the calling thread. Use this before making many calls in sequence.
    DirectoryCacheScope stay();

    /// Returns the stat data of the entry at `path`. Returns null if the entry or a parent is missing, or if a
    /// parent is not a directory or is a symlink.
    @Nullable
    Stamp stat(RelativePath path) throws FolderException;

    /// Like [#stat], but also reads the access control lists.
    ///
    /// @throws FolderException [Errno#NOT_FOUND] if the entry is removed before its lists are read
    default @Nullable Stamp statWithLists(RelativePath path) throws FolderException {
        Stamp stamp = stat(path);
        return stamp == null ? null : withLists(path, stamp);
    }

    /// Adds the access control lists to the stat data that the caller has just read at the path.
    ///
    /// @throws FolderException [Errno#NOT_FOUND] if the entry has been removed since
    Stamp withLists(RelativePath path, Stamp stamp) throws FolderException;

    /// Returns the extended attributes of an entry, or null if they cannot be read.
    @Nullable
    LocalAttributes localAttributes(RelativePath path) throws FolderException;

    /// Returns the extended attributes that a new file at this path inherits from its directory.
    LocalAttributes inheritedAttributes(RelativePath path) throws FolderException;

    /// Returns all entries of a directory, in no particular order.
    ///
    /// @throws FolderException if the directory cannot be read to the end; a partial listing is never returned
    List<DirectoryItem> list(RelativePath directory) throws FolderException;

    @FunctionalInterface
    interface ItemVisitor {
        /// @return true to continue with the next entry, or false to stop the listing
        boolean visit(DirectoryItem item) throws IOException;
    }

    /// Like [#list], but uses a bounded amount of memory. An entry that is added or removed during the listing
    /// may be omitted.
    void forEachItem(RelativePath directory, ItemVisitor visitor) throws IOException;

    @FunctionalInterface
    interface Look {
        /// @param stamp the stat data of the entry, or null if it was not read; it is never read for
        ///     directories
        void at(DirectoryItem item, @Nullable Stamp stamp);
    }

    /// Lists a directory together with the stat data of its entries.
    ///
    /// @throws FolderException if the directory cannot be read to the end, as in [#list]
    default void look(RelativePath directory, Look look) throws FolderException {
        for (DirectoryItem item : list(directory)) {
            boolean isToStat = item.isNameable() && item.kind() != Kind.DIRECTORY;
            look.at(item, isToStat ? stat(directory.child(item.name())) : null);
        }
    }

    /// Returns the target of a symlink exactly as it is stored.
    ///
    /// @throws FolderException [Errno#UNSUPPORTED] if the entry is not a symlink
    Bytes readlink(RelativePath path) throws FolderException;

    FreeSpace freeSpace() throws FolderException;

    /// Returns the inode numbers of the files on this machine that programs have locked, on any file system. Blocks
    /// for some milliseconds.
    default Set<Long> lockedInodes() throws IOException {
        return Set.of();
    }

    /// Returns whether a file is on tmpfs or ramfs. There, a write through a memory mapping may leave the stat
    /// data unchanged, and no disk can damage the content.
    ///
    /// @param stamp the stat data of the file
    default boolean isInMemory(RelativePath path, Stamp stamp) throws FolderException {
        return false;
    }

    /// Opens a regular file for reading. FIFOs, sockets and devices are detected without opening them.
    ///
    /// @throws FolderException [Errno#LOOP] for a symlink, [Errno#IS_DIRECTORY], [Errno#NOT_REGULAR]
    FileHandle openRead(RelativePath path) throws FolderException;

    /// Like [#openRead], but needs only a quarter of the system calls. Use this method only if a regular file has
    /// just been seen at the path. The file may have been replaced since then, so the caller must compare the
    /// stat data.
    default FileHandle openFound(RelativePath path) throws FolderException {
        return openRead(path);
    }

    /// Like [#openRead], but also allows writing. Every write appends to the file, regardless of its offset.
    FileHandle openAppend(RelativePath path) throws FolderException;

    /// Like [#openFound], but also allows writing at any offset. Use this only for the node's private files.
    FileHandle openWrite(RelativePath path) throws FolderException;

    /// Creates a file and opens it for reading and writing.
    ///
    /// @param mode the permission bits, 0 to 0777; the umask does not apply
    /// @throws FolderException [Errno#EXISTS] if the name exists, even as a symlink
    FileHandle createExclusive(RelativePath path, int mode) throws FolderException;

    /// @param mode permission bits, 0 to 0777; the umask does not apply, and a setgid bit inherited from the
    ///     parent is kept
    /// @throws FolderException [Errno#EXISTS]
    void mkdir(RelativePath path, int mode) throws FolderException;

    /// Removes an empty directory.
    ///
    /// @throws FolderException [Errno#NOT_EMPTY], [Errno#NOT_DIRECTORY], or [Errno#BUSY] for a mount point
    void rmdir(RelativePath path) throws FolderException;

    /// Removes an entry that is not a directory.
    ///
    /// @throws FolderException [Errno#IS_DIRECTORY]
    void unlink(RelativePath path) throws FolderException;

    default void unlinkIfThere(RelativePath path) throws FolderException {
        try {
            unlink(path);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND);
        }
    }

    /// Creates a symlink.
    ///
    /// @param target 1 to 4095 bytes, which are stored unchanged and never resolved
    /// @throws FolderException [Errno#EXISTS]
    /// @throws IllegalArgumentException if the target is empty or too long, or contains a zero byte
    void symlink(Bytes target, RelativePath path) throws FolderException;

    /// Moves an entry atomically, within this root or into another root of the same class.
    ///
    /// @throws FolderException [Errno#EXISTS] (in mode NO_REPLACE), [Errno#NOT_EMPTY], [Errno#IS_DIRECTORY],
    ///     [Errno#NOT_DIRECTORY], [Errno#OTHER_DEVICE], or [Errno#UNSUPPORTED] (if the file system does not
    ///     support the mode, or a directory would be moved into itself)
    void rename(RelativePath source, FolderRoot to, RelativePath target, RenameMode mode) throws FolderException;

    /// Assigns a file to the project quota of a directory. On xfs and ext4, a file can only be renamed into a
    /// directory if both belong to the same quota.
    ///
    /// @return whether the quota of the file has changed
    boolean joinQuota(RelativePath file, FolderRoot to, RelativePath directory) throws FolderException;

    /// Opens a regular file for writing and closes it again, so that programs that watch the folder get an event.
    /// Does nothing if permission is denied. Executables are skipped, because Linux refuses to run a file that is
    /// open for writing.
    default void announce(RelativePath path) throws FolderException {}

    /// Creates a hard link to a file or symlink, in this root or in another root of the same class.
    ///
    /// @throws FolderException [Errno#EXISTS], [Errno#OTHER_DEVICE], [Errno#TOO_MANY_LINKS], or
    ///     [Errno#PERMISSION] for a directory or a file of another user
    void link(RelativePath existing, FolderRoot to, RelativePath added) throws FolderException;

    /// Returns an object that changes the owner and permissions of an entry. For a symlink, it changes the link
    /// and not its target. Set the owner and permissions before calling [#setMtime]. Every operation throws
    /// [Errno#NOT_FOUND] if the path no longer leads to the inode of `expected`.
    EntryPermissions rights(RelativePath path, Stamp expected);

    /// Returns a copy of the stat data with the user and group that this process runs as.
    Stamp ownedByProcess(Stamp stamp);

    /// Sets the permission bits of a file or directory. The setuid, setgid and sticky bits are cleared on a file
    /// and preserved on a directory.
    ///
    /// @param mode the permission bits, 0 to 0777
    /// @throws FolderException [Errno#LOOP] for a symlink, which has no mode
    void chmod(RelativePath path, int mode) throws FolderException;

    /// Sets the modification time of an entry, and leaves its access time unchanged. For a symlink, it changes
    /// the link and not its target.
    ///
    /// @param mtimeNanos nanoseconds since 1970; the file system may round the value
    void setMtime(RelativePath path, long mtimeNanos) throws FolderException;

    /// Measures the resolution of [Stamp#ctimeNanos]. Two changes that are further apart than the result get
    /// different ctimes, provided that stat(2) is called on the file between the changes.
    ///
    /// @param directory the directory in which a temporary test file is created
    /// @return the interval in nanoseconds; 0 if two changes always get different times
    long clockTickNanos(RelativePath directory) throws FolderException;

    /// Makes all writes durable, both on the root's file system and on the disks that are mounted inside the
    /// root.
    ///
    /// @throws FolderException if a write to these file systems has failed since the root was opened or since the
    ///     last call
    void syncfs() throws FolderException;

    /// Makes the names in a directory durable.
    void fsyncDirectory(RelativePath directory) throws FolderException;

    @Override
    void close();
}
