package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;

/// One system call of a program, or what one command does at once. A step that the disk refuses does nothing.
sealed interface UserStep {
    /// How a program opens a file.
    enum Opening {
        /// Made or emptied.
        TRUNCATE,
        /// Made; refused if it is there.
        EXCLUSIVE,
        /// Made if it is not there; written from its end.
        APPEND,
        /// As it is; written from its beginning.
        EXISTING
    }

    /// @param slot names the open file for later steps of the same machine
    record Open(int slot, RelativePath path, Opening opening) implements UserStep {}

    /// Writes at the position of the open file.
    ///
    /// @param token  tells this write from all others
    /// @param copies how often it is written in a row
    record Write(int slot, int token, int copies) implements UserStep {}

    /// Reads the whole open file, for [WriteBack].
    record Read(int slot) implements UserStep {}

    /// Replaces the bytes of the open file by a new line and those that were read.
    record WriteBack(int slot, int token) implements UserStep {}

    /// Writes a longer copy of a file under another name, and renames it over the file.
    record Export(RelativePath path, int token, int copies) implements UserStep {}

    /// Waits until a file has a size, and appends to it at once, as a server does with the chunk of an upload.
    record AppendInTurn(RelativePath path, int sizeBytes, int token, int copies) implements UserStep {}

    record CutOff(int slot, int sizeBytes) implements UserStep {}

    /// As `fsync`.
    record Sync(int slot) implements UserStep {}

    record Close(int slot) implements UserStep {}

    record MakeDirectories(RelativePath path) implements UserStep {}

    record RemoveDirectory(RelativePath path) implements UserStep {}

    /// As `rm -r`.
    record RemoveTree(RelativePath path) implements UserStep {}

    record Remove(RelativePath path) implements UserStep {}

    record Rename(RelativePath from, RelativePath to, RenameMode mode) implements UserStep {}

    /// Renames a directory or file to a place outside of the folder, where nothing else is.
    record TakeOut(RelativePath path) implements UserStep {}

    /// Renames what was taken out, or prepared there, into the folder.
    record PutBack(RelativePath path) implements UserStep {}

    /// Writes a file outside of the folder, in the directory that [PutBack] renames into it.
    ///
    /// @param path   below that directory
    /// @param copies as in [Write]
    record Prepare(RelativePath path, int token, int copies) implements UserStep {}

    record MakeSymlink(RelativePath path, String target) implements UserStep {}

    record Link(RelativePath existing, RelativePath added) implements UserStep {}

    record ChangeMode(RelativePath path, int mode) implements UserStep {}

    record ChangeOwner(RelativePath path, int owner, int group) implements UserStep {}

    /// @param mtimeNanos 0 for now
    record Touch(RelativePath path, long mtimeNanos) implements UserStep {}

    /// Writes the rules of what is ignored, in place.
    record SaveRules(String text) implements UserStep {}

    /// Other bytes of the same number, and the mtime set back to what it was.
    record Sneak(RelativePath path, int token) implements UserStep {}
}
