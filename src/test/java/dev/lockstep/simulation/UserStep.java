package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;

/// One step of a simulated program: a single system call, or a command that runs atomically. A step that fails on
/// the disk has no effect.
sealed interface UserStep {
    /// The mode in which a program opens a file.
    enum Opening {
        /// Creates the file, or truncates it if it exists.
        TRUNCATE,
        /// Creates the file, and fails if it exists.
        EXCLUSIVE,
        /// Creates the file if it does not exist, and writes at its end.
        APPEND,
        /// Opens an existing file without truncating it, and writes from its beginning.
        EXISTING
    }

    /// Opens a file for writing.
    ///
    /// @param slot a number that identifies the open file in later steps on the same machine, like a file
    ///     descriptor
    record Open(int slot, RelativePath path, Opening opening) implements UserStep {}

    /// Writes lines of text at the current position of the open file.
    ///
    /// @param token the number that is written on each line, which distinguishes this write from all other writes
    /// @param copies the number of lines to write
    record Write(int slot, int token, int copies) implements UserStep {}

    /// Reads the whole open file, for a later [WriteBack].
    record Read(int slot) implements UserStep {}

    /// Replaces the content of the open file with one new line, followed by the bytes that [Read] has read.
    record WriteBack(int slot, int token) implements UserStep {}

    /// Writes a longer copy of a file under a temporary name, and renames the copy over the file.
    record Export(RelativePath path, int token, int copies) implements UserStep {}

    /// Waits until the file has the given size, and then appends to the file. A web server appends the chunks of
    /// an upload in this way.
    record AppendInTurn(RelativePath path, int sizeBytes, int token, int copies) implements UserStep {}

    record CutOff(int slot, int sizeBytes) implements UserStep {}

    /// Calls `fsync` on the open file.
    record Sync(int slot) implements UserStep {}

    record Close(int slot) implements UserStep {}

    record MakeDirectories(RelativePath path) implements UserStep {}

    record RemoveDirectory(RelativePath path) implements UserStep {}

    /// Removes a file or a whole directory tree, as `rm -r` does.
    record RemoveTree(RelativePath path) implements UserStep {}

    record Remove(RelativePath path) implements UserStep {}

    record Rename(RelativePath from, RelativePath to, RenameMode mode) implements UserStep {}

    /// Moves a directory or a file out of the folder, to a fixed path that must not exist yet.
    record TakeOut(RelativePath path) implements UserStep {}

    /// Moves a file or directory into the folder from outside. An earlier [TakeOut] or [Prepare] step has put it
    /// there.
    record PutBack(RelativePath path) implements UserStep {}

    /// Writes a file outside the folder, in the directory that [PutBack] later moves into the folder.
    ///
    /// @param path the path of the file relative to that directory
    /// @param copies the number of lines to write, as in [Write]
    record Prepare(RelativePath path, int token, int copies) implements UserStep {}

    record MakeSymlink(RelativePath path, String target) implements UserStep {}

    record Link(RelativePath existing, RelativePath added) implements UserStep {}

    record ChangeMode(RelativePath path, int mode) implements UserStep {}

    record ChangeOwner(RelativePath path, int owner, int group) implements UserStep {}

    /// Sets an extended attribute, or removes it if the value is empty.
    record SetAttribute(RelativePath path, String name, String value) implements UserStep {}

    /// @param mtimeNanos the new mtime, or 0 for the current time
    record Touch(RelativePath path, long mtimeNanos) implements UserStep {}

    /// Writes `text` to `.lockstepignore`, overwriting the file in place.
    record SaveRules(String text) implements UserStep {}

    /// Saves `.lockstepplain`, which lists the databases that are replicated file by file.
    record SavePlainList(String text) implements UserStep {}

    /// Changes the content of a file without changing its size, and then restores the previous mtime.
    record Sneak(RelativePath path, int token) implements UserStep {}
}
