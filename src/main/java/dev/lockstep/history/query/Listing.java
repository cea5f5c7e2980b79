package dev.lockstep.history.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The entries of a directory, or one file, as the API returns them.
///
/// @param path as text
/// @param index the log index at which it was read
/// @param entries in the order of their names
/// @param deleted paths below it that can be restored, if requested
/// @param deletedFiles the same paths with their details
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

    /// @param size of its last version, in bytes
    /// @param time of the deletion; null if unknown
    /// @param node on which it was deleted
    public record DeletedFile(
            String path, long size, @Nullable String time, String node) {}

    /// The totals of a directory are null if it has too many entries to count.
    ///
    /// @param type `file`, `symlink` or `directory`
    /// @param size in bytes; for a directory, of all files below it
    /// @param files the number of files below a directory; null for other types
    /// @param modified the mtime of a file; for a directory, the time of the last change below it
    /// @param node the proposer of the last change to it or below it; null if unknown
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
