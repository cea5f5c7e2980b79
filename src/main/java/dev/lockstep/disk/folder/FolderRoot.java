package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.folder.metadata.KeptAttributes;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An open directory with all operations that Lockstep performs below it. Nothing outside can be reached: every
/// operation resolves its path from the open directory and follows no symlinks, not even for the last name.
///
/// Any thread. Nothing is durable on return unless stated.
///
/// Every operation throws [FolderException] with the kernel's reason: [Errno#NOT_FOUND] if the entry or a parent
/// is missing; [Errno#NOT_DIRECTORY] or [Errno#LOOP] if a parent is not a directory or is a symlink. Throws
/// [IllegalStateException] after [#close()], and for the root itself where a name is required.
public interface FolderRoot extends AutoCloseable {
    /// Contains a node's own files in its folder: a directory, or a file with the marker, see [#isMarked].
    RelativePath HIDDEN = RelativePath.of(".lockstep");

    /// Exists for a moment while a node starts, see [RenameSupport].
    RelativePath PROBE = RelativePath.of(".lockstep-probe");

    /// Names in the root that are never replicated: [#HIDDEN], [#PROBE], and the directory that ext4 creates in
    /// every file system.
    Set<Name> RESERVED = Set.of(HIDDEN.name(), PROBE.name(), Name.of("lost+found"));

    static boolean isReserved(RelativePath path) {
        return path.depth() == 1 && RESERVED.contains(path.name());
    }

    /// The path at which the root was opened.
    Path location();

    /// Whether [#location()] still leads to the open directory. False if it was moved, removed or replaced, or if
    /// a file system was mounted or unmounted there.
    ///
    /// @throws IOException if this cannot be determined
    boolean isInPlace() throws IOException;

    /// The marker, an extended attribute of the root that names the folder's node.
    ///
    /// @return null if there is none, or the file system has no extended attributes
    @Nullable
    Bytes marker() throws FolderException;

    /// Writes or replaces the marker; durable on return.
    ///
    /// @throws FolderException also if the file system has no extended attributes, or no room for this one
    void setMarker(Bytes text) throws FolderException;

    /// The age note, an extended attribute of the root or of a disk's top directory.
    ///
    /// @return null if there is none, or the file system has no extended attributes
    @Nullable
    Bytes ageNote(RelativePath directory) throws FolderException;

    /// Durable after the next sync of the file system.
    void setAgeNote(RelativePath directory, Bytes text) throws FolderException;

    /// Whether the root has a marker: the attribute, or without attributes the file [#HIDDEN], or `marker` in the
    /// directory [#HIDDEN].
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

    /// Disks that are mounted on directories of this folder.
    default MountedDisks disks() {
        return MountedDisks.none();
    }

    /// Keeps recently used directories open for the calling thread, which makes its calls faster. If such a
    /// directory is renamed meanwhile, the calls still act on it.
    interface Stay extends AutoCloseable {
        @Override
        void close();
    }

    /// Use this for many calls in sequence.
    default Stay stay() {
        return () -> {};
    }

    /// The stamp of the entry at `path`; null if it or a parent is missing, or a parent is not a directory or is a
    /// symlink.
    @Nullable
    Stamp stat(RelativePath path) throws FolderException;

    /// Like [#stat], with access control lists.
    ///
    /// @throws FolderException [Errno#NOT_FOUND] if the entry vanishes before they are read
    @Nullable
    Stamp statWithLists(RelativePath path) throws FolderException;

    /// The extended attributes for the next revision of an entry.
    ///
    /// @param isNew whether there is no entry yet
    default KeptAttributes keptAttributes(RelativePath path, boolean isNew) throws FolderException {
        return KeptAttributes.NONE;
    }

    /// All entries of a directory, unordered.
    ///
    /// @throws FolderException also if reading fails partway: a listing is always complete
    List<DirectoryItem> list(RelativePath directory) throws FolderException;

    /// Receives the entries of a directory one at a time.
    @FunctionalInterface
    interface ItemVisitor {
        /// @return false to stop
        boolean visit(DirectoryItem item) throws IOException;
    }

    /// Like [#list], in bounded memory. An entry that is added or removed meanwhile may be left out.
    default void forEachItem(RelativePath directory, ItemVisitor visitor) throws IOException {
        for (DirectoryItem item : list(directory)) {
            if (!visitor.visit(item)) {
                return;
            }
        }
    }

    /// Receives the entries of a directory.
    @FunctionalInterface
    interface Look {
        /// @param stamp null if it was not read, as for all directories
        void at(DirectoryItem item, @Nullable Stamp stamp);
    }

    /// Lists a directory with the stamps of its entries.
    ///
    /// @throws FolderException like [#list]
    default void look(RelativePath directory, Look look) throws FolderException {
        for (DirectoryItem item : list(directory)) {
            boolean isToStat = item.isNameable() && item.kind() != Kind.DIRECTORY;
            look.at(item, isToStat ? stat(directory.child(item.name())) : null);
        }
    }

    /// The target of a symlink, as stored.
    ///
    /// @throws FolderException [Errno#UNSUPPORTED] if the entry is not a symlink
    Bytes readlink(RelativePath path) throws FolderException;

    /// Free space of the root's file system.
    FreeSpace freeSpace() throws FolderException;

    /// Opens a regular file for reading. FIFOs, sockets and devices are detected without opening them.
    ///
    /// @throws FolderException [Errno#LOOP] for a symlink, [Errno#IS_DIRECTORY], [Errno#NOT_REGULAR]
    FileHandle openRead(RelativePath path) throws FolderException;

    /// Like [#openRead] with a quarter of the calls, for a regular file that was found at the path a moment ago. The
    /// handle may be of any file that has taken its place: compare the stamps.
    default FileHandle openFound(RelativePath path) throws FolderException {
        return openRead(path);
    }

    /// Like [#openRead], and every write goes to the end of the file, whatever offset it names.
    FileHandle openAppend(RelativePath path) throws FolderException;

    /// Like [#openFound], for writing at any offset as well. Only for the node's private files.
    FileHandle openWrite(RelativePath path) throws FolderException;

    /// Creates a file and opens it for reading and writing.
    ///
    /// @param mode permission bits, 0 to 0777; the umask does not apply
    /// @throws FolderException [Errno#EXISTS] if the name is taken, also by a symlink
    FileHandle createExclusive(RelativePath path, int mode) throws FolderException;

    /// @param mode permission bits, 0 to 0777; the umask does not apply, and a setgid bit inherited from the
    ///     parent is kept
    /// @throws FolderException [Errno#EXISTS]
    void mkdir(RelativePath path, int mode) throws FolderException;

    /// @throws FolderException [Errno#NOT_EMPTY], [Errno#NOT_DIRECTORY], [Errno#BUSY] for a mount point
    void rmdir(RelativePath path) throws FolderException;

    /// Removes an entry that is not a directory.
    ///
    /// @throws FolderException [Errno#IS_DIRECTORY]
    void unlink(RelativePath path) throws FolderException;

    /// Like [#unlink], but a missing entry is no error.
    default void unlinkIfThere(RelativePath path) throws FolderException {
        try {
            unlink(path);
        } catch (FolderException refused) {
            if (refused.errno() != Errno.NOT_FOUND) {
                throw refused;
            }
        }
    }

    /// @param target 1 to 4095 bytes, stored unchanged and never resolved
    /// @throws FolderException        [Errno#EXISTS]
    /// @throws IllegalArgumentException if the target has another length or contains a zero byte
    void symlink(Bytes target, RelativePath path) throws FolderException;

    /// Moves an entry atomically, within this root or into another root of the same type.
    ///
    /// @throws FolderException [Errno#EXISTS] (mode NO_REPLACE), [Errno#NOT_EMPTY], [Errno#IS_DIRECTORY],
    ///     [Errno#NOT_DIRECTORY], [Errno#OTHER_DEVICE], [Errno#UNSUPPORTED] (the file system lacks the mode, or a
    ///     directory would be moved into itself)
    void rename(RelativePath source, FolderRoot to, RelativePath target, RenameMode mode) throws FolderException;

    /// Counts a file to the quota of a directory, which must be the same before xfs and ext4 rename the file into
    /// it.
    ///
    /// @return whether the quota of the file has changed
    default boolean joinQuota(RelativePath file, FolderRoot to, RelativePath directory) throws FolderException {
        return false;
    }

    /// Opens a regular file for writing and closes it, so that programs which watch the folder are notified. Does
    /// nothing without permission, nor to a program: nobody can start one while it is open for writing.
    default void announce(RelativePath path) throws FolderException {}

    /// Adds a hard link to a file or symlink, in this root or in another one of the same type.
    ///
    /// @throws FolderException [Errno#EXISTS], [Errno#OTHER_DEVICE], [Errno#TOO_MANY_LINKS], [Errno#PERMISSION]
    ///     for a directory or a file of others
    void link(RelativePath existing, FolderRoot to, RelativePath added) throws FolderException;

    /// Changes the owner and permissions of an entry; of a symlink itself, not its target. Set them before
    /// [#setMtime]. Every operation throws [Errno#NOT_FOUND] also if the path leads to another inode than
    /// `expected`.
    Rights rights(RelativePath path, Stamp expected);

    /// Sets the permission bits of a file or directory. Clears the setuid, setgid and sticky bits of a file and
    /// keeps those of a directory.
    ///
    /// @param mode 0 to 0777
    /// @throws FolderException [Errno#LOOP] for a symlink, which has no mode
    void chmod(RelativePath path, int mode) throws FolderException;

    /// Sets the modification time of an entry; of a symlink itself, not its target. The access time is unchanged.
    ///
    /// @param mtimeNanos nanoseconds since 1970; the file system may round it
    void setMtime(RelativePath path, long mtimeNanos) throws FolderException;

    /// The minimum time between two changes of a file that guarantees different [Stamp#ctimeNanos], if the stamp
    /// was read in between.
    ///
    /// @param directory for a short-lived test file
    /// @return nanoseconds; 0 if the times always differ
    default long clockTickNanos(RelativePath directory) throws FolderException {
        return 0;
    }

    /// Makes all writes to the root's file system and to the disks mounted in it durable.
    ///
    /// @throws FolderException if a write to these file systems has failed since the root was opened or since the
    ///     last call
    void syncfs() throws FolderException;

    /// Makes the names in a directory durable.
    void fsyncDirectory(RelativePath directory) throws FolderException;

    @Override
    void close();
}
