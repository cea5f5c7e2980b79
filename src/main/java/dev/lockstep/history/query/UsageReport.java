package dev.lockstep.history.query;

import java.util.List;

/// The disk usage of a directory or a file, as the API returns it.
///
/// @param index   the log index at which it was read
/// @param total   of all entries, with an empty name
/// @param entries the largest first, by the sum of both sizes
/// @param isWhole false if smaller entries were omitted

public record UsageReport(String path, long index, EntryUsage total, List<EntryUsage> entries, boolean isWhole) {
    public UsageReport {
        entries = List.copyOf(entries);
    }

    /// One entry, with everything below it.
    ///
    /// @param type         `file`, `symlink` or `directory`
    /// @param bytes        the size of the current files
    /// @param historyBytes the size of the old versions that a server still keeps; equal ones count once
    public record EntryUsage(
            String name, String type, boolean isDeleted, long files, long bytes, long versions, long historyBytes) {}
}
