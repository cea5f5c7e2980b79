package dev.lockstep.history.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The history of one path, as the API returns it.
///
/// @param path the path as text, see [dev.lockstep.base.model.Escaped]
/// @param index the log index at which the history was read
/// @param current the revision of the current content, or null if the file does not exist
/// @param revisions the revisions, newest first
/// @param unreached the nodes that did not answer
public record PathHistory(
        String path, long index, @Nullable String current, List<Line> revisions, List<String> unreached) {
    public PathHistory {
        revisions = List.copyOf(revisions);
        unreached = List.copyOf(unreached);
    }

    /// One revision in the history of a path.
    ///
    /// @param what `created`, `edited`, `moved`, `conflict copy`, `deleted`, `released`, `dropped` or `undone`
    /// @param node the node that proposed the change
    /// @param time the time on that node's clock, in ISO 8601 format; null if unknown
    /// @param type `file` or `symlink`; null for a deletion
    /// @param size the size of the file, or the length of the target of the symlink, in bytes
    /// @param from the old path of a moved entry
    /// @param heldBy the nodes that store the content of this revision
    /// @param gone whether no node stores the content; false while any node is unreachable
    /// @param unfinished whether this revision may be incomplete, because an application had the file open for
    ///     writing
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
