package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.KeptAttributes;

/// Sets the owner and permissions of one entry. Set the owner before the mode. Symlinks have no mode.
public interface Rights {
    /// @param owner user id, -1 to leave it unchanged
    /// @param group group id, -1 to leave it unchanged
    /// @return false if the process lacks permission or the file system cannot store the ids; nothing was changed
    boolean chown(int owner, int group) throws FolderException;

    /// Clears the setuid, setgid and sticky bits of a file and keeps those of a directory.
    ///
    /// @param mode permission bits, 0 to 0777; if there is an access control list, the bits of the group are its
    ///     mask
    void setMode(int mode) throws FolderException;

    /// Sets the mode, and replaces all access control lists.
    ///
    /// @param lists see `Stamp.lists`
    /// @return false if the file system has no lists or the process lacks permission; nothing was changed
    boolean setLists(int mode, String lists) throws FolderException;

    /// Sets the setgid and sticky bits of a directory. Do this last. Without `CAP_FSETID` the kernel clears the
    /// setgid bit, at every change of the mode, unless the process is in the directory's group.
    ///
    /// @return those of the two bits that are set now; none for a file
    default int setDirectoryBits(int bits) throws FolderException {
        return 0;
    }

    /// Adds extended attributes, as far as the process may set them. Do this first: owner and mode may forbid it.
    default void setKept(KeptAttributes attributes) throws FolderException {}
}
