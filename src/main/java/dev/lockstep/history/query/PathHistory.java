package dev.lockstep.history.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The history of one path, as the API returns it.
///
/// @param path as text, see [dev.lockstep.base.model.Escaped]
/// @param index the log index at which it was read
/// @param current the revision of the current content; null if there is none
/// @param revisions newest first
/// @param unreached nodes that did not answer
public record PathHistory(
        String path, long index, @Nullable String current, List<Line> revisions, List<String> unreached) {
    public PathHistory {
        revisions = List.copyOf(revisions);
        unreached = List.copyOf(unreached);
    }

    /// @param what `created`, `edited`, `moved`, `conflict copy`, `deleted`, `released`, `dropped` or `undone`
    /// @param node the proposer
    /// @param time by that node's clock, ISO 8601; null if unknown
    /// @param type `file` or `symlink`; null for a deletion
    /// @param size bytes of the file or of the link's target
    /// @param from the old path of a moved entry
    /// @param heldBy nodes that have the file's content
    /// @param gone whether no node has the content; false while a node is unreachable
    /// @param unfinished whether a program had the file open for writing when it was read
    public record Line(
            String revision,
            String what,
            String node,
            @Nullable String time,
            @Nullable String type,
            long size,
            @Nullable String digest,
            @Nullable String target,
            @Nullable String mode,
            @Nullable String modified,
            @Nullable String from,
            boolean current,
            List<String> heldBy,
            boolean gone,
            boolean unfinished) {
        public Line {
            heldBy = List.copyOf(heldBy);
        }
    }
}
