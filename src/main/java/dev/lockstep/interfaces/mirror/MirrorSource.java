package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The servers from which a mirror reads. All paths are relative to the mirrored directory.
public interface MirrorSource {
    /// Thrown if the requested changes or bytes are no longer available. The mirror then lists the directory
    /// again.
    final class Outdated extends IOException {
        public Outdated(String reason) {
            super(reason);
        }
    }

    /// Thrown if the server's directory cannot be mirrored here, and retrying will not help.
    final class Unsuitable extends IOException {
        public Unsuitable(String reason) {
            super(reason);
        }
    }

    /// A position in the history of a directory.
    ///
    /// @param origin identifies the cluster and the directory
    record Position(String origin, long index) {}

    /// One change of a commit. A rename has both paths, and an edit has only `path`.
    ///
    /// @param vacated the path that the entry has left
    /// @param path the path after the commit; empty if the entry is no longer in the mirrored directory
    /// @param created the revision that created the entry, if it is a directory
    record EntryChange(
            long index,
            Optional<RelativePath> vacated,
            Optional<RelativePath> path,
            MirrorEntry entry,
            Revision created) {}

    /// @param end the page has all changes up to this position, and never splits a commit
    /// @param isCurrent whether the page has every change that was committed before the request
    record FeedPage(Position end, List<EntryChange> changes, boolean isCurrent) {}

    @FunctionalInterface
    interface EntrySink {
        void accept(RelativePath path, MirrorEntry entry) throws IOException;
    }

    /// Lists everything below a directory, parents first. This method throws if the list is incomplete.
    ///
    /// @param at the log index to read; empty for a linearizable read
    Position list(RelativePath directory, OptionalLong at, EntrySink sink) throws IOException;

    /// Returns the changes after a log index, and waits up to `patience` for the first one.
    FeedPage changes(long since, Duration patience) throws IOException;

    /// Opens the content that a path had at a log index, beginning at `offset`.
    InputStream open(RelativePath path, Content.File content, long at, long offset) throws IOException;

    /// Opens the contents of up to [Limits#BATCH_FILES_MAX] files with one request. For each file in turn, the
    /// stream has a length of 8 bytes and then that many bytes. The length is -1 if the server lacks the file.
    ///
    /// @return empty if the request for a batch is refused
    Optional<InputStream> openBatch(List<MirrorEntry> files) throws IOException;
}
