package dev.lockstep.history.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The entries of a directory, or a single file, as the API returns them.
///
/// @param path the listed path, as text
/// @param index the log index at which the listing was read
/// @param entries the entries, sorted by name
/// @param deleted the paths of the restorable deleted files below the directory, if the caller asked for them
/// @param deletedFiles the same paths as in `deleted`, with details
/// @param isWhole false if entries were omitted because there are too many
public record Listing(
        String path,
        long index,
        List<ListedEntry> entries,
        List<String> deleted,
        List<DeletedFile> deletedFiles,
        boolean isWhole) {
    public Listing {
        entries = List.copyOf(entries);
        deleted = List.copyOf(deleted);
        deletedFiles = List.copyOf(deletedFiles);
    }

    /// @param size the size of the last version, in bytes
    /// @param time the time of the deletion, or null if unknown
    /// @param node the node on which the file was deleted
    public record DeletedFile(
            String path, long size, @Nullable String time, String node) {}

    /// One entry of a listing. A directory's totals leave out the subdirectories that the caller may not list.
    /// They are null if the caller may not list the directory itself, or if it has too many entries to count.
    ///
    /// @param type "file", "symlink" or "directory"
    /// @param size the size in bytes. For a directory, the total size of all files below it
    /// @param files the number of files below a directory; null for other types
    /// @param modified the mtime of a file. For a directory, the time of the last change below it
    /// @param node the node that proposed the last change at or below this entry; null if unknown
    public record ListedEntry(
            String name,
            String type,
            @Nullable Long size,
            @Nullable Long files,
            String revision,
            String mode,
            @Nullable String modified,
            @Nullable String node,
            boolean isConflictCopy) {}
}
