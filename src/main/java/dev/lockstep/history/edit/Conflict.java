package dev.lockstep.history.edit;

import org.jspecify.annotations.Nullable;

/// A conflict copy and its original file, as the API returns them. Times are in milliseconds since 1970, or 0 if
/// unknown. If the original file does not exist, all fields that describe the original are null, except its path.
///
/// @param copy the path of the conflict copy, as text
/// @param copyNode the node that proposed the content of the copy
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
