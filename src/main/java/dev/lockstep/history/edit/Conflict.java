package dev.lockstep.history.edit;

import org.jspecify.annotations.Nullable;

/// A conflict copy and the file that it conflicts with, as the API returns them. Times are milliseconds since
/// 1970, 0 if unknown. If the file does not exist, its fields are null except for the path.
///
/// @param copy its path as text
/// @param copyNode the proposer of the content
public record Conflict(
        String copy,
        String copyRevision,
        @Nullable String copyNode,
        long copyTime,
        long copyBytes,
        String file,
        @Nullable String fileRevision,
        @Nullable String fileNode,
        @Nullable Long fileTime,
        @Nullable Long fileBytes) {}
