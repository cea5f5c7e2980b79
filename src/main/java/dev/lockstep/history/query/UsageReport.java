package dev.lockstep.history.query;

import java.util.List;

/// The disk usage of a directory or a file, as the API returns it.
///
/// @param index the log index at which the report was computed
/// @param total the sum of all entries, with an empty name
/// @param entries the entries, sorted by current plus old size, largest first
/// @param isWhole false if smaller entries were omitted
public record UsageReport(String path, long index, EntryUsage total, List<EntryUsage> entries, boolean isWhole) {
    public UsageReport {
        entries = List.copyOf(entries);
    }

    /// The disk usage of one entry, including everything below it.
    ///
    /// @param type "file", "symlink" or "directory"
    /// @param bytes the size of the current files
    /// @param historyBytes the size of the old versions that at least one server still stores. Identical versions
    ///     are counted once
    public record EntryUsage(
            String name, String type, boolean isDeleted, long files, long bytes, long versions, long historyBytes) {}
}
