package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import org.jspecify.annotations.Nullable;

/// Sets the owner and permissions of one entry. Set the owner before the mode. Symlinks have no mode.
public interface EntryPermissions {
    /// @param owner the user id, or -1 to leave the owner unchanged
    /// @param group the group id, or -1 to leave the group unchanged
    /// @return false if nothing was changed, because permission was denied or the file system cannot store the
    ///     ids
    boolean chown(int owner, int group) throws FolderException;

    /// Sets the permission bits. The setuid, setgid and sticky bits are cleared on a file and preserved on a
    /// directory.
    ///
    /// @param mode the permission bits, 0 to 0777; if the entry has an access control list, the group bits set
    ///     its mask
    void setMode(int mode) throws FolderException;

    /// Sets the mode, and replaces all access control lists.
    ///
    /// @param lists the lists in the text form of `Stamp.lists`
    /// @return false if permission was denied, or if the file system cannot hold the lists
    boolean setLists(int mode, String lists) throws FolderException;

    /// Sets the setgid and sticky bits of a directory. Call this last, because changing the mode can clear the
    /// setgid bit. The kernel clears the bit unless the process has `CAP_FSETID` or is in the directory's group.
    ///
    /// @return the setgid and sticky bits that are actually set afterwards; 0 for a file
    default int setDirectoryBits(int bits) throws FolderException {
        return 0;
    }

    /// Sets an extended attribute, or removes it if the value is null. Call this before changing the owner or
    /// mode, because the process may lack the permission afterwards.
    ///
    /// @return false if the file system refuses the attribute, or if this process may not set it
    default boolean setExtended(Bytes name, @Nullable Bytes value) throws FolderException {
        return false;
    }
}
