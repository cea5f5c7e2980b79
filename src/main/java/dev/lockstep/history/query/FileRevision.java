package dev.lockstep.history.query;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A revision of a file or symlink, whose bytes are read only as far as the caller needs them. Not thread-safe.
public final class FileRevision implements AutoCloseable {
    private final RelativePath path;
    private final Revision revision;
    private final Content content;
    private final ContentSearch search;
    private @Nullable OpenContent open;

    /// How many of its bytes the caller needs.
    public enum Extent {
        NONE,
        /// Sent without reading the other bytes, unless the file changes meanwhile.
        PART,
        /// Verified before the first byte is sent, so that a peer can replace a damaged copy.
        WHOLE
    }

    FileRevision(RelativePath path, Revision revision, Content content, ContentSearch search) {
        this.path = path;
        this.revision = revision;
        this.content = content;
        this.search = search;
    }

    /// The commit that created this content.
    public Revision revision() {
        return revision;
    }

    public boolean isSymlink() {
        return content instanceof Content.Symlink;
    }

    /// The length of the file or of the link's target.
    public long sizeBytes() {
        return FolderHistory.sizeBytes(content);
    }

    /// Finds the bytes on any node. To be called once, before [#writeTo].
    ///
    /// @return why they are not available; empty if they are
    public Optional<String> open(Extent extent) throws IOException {
        if (!(content instanceof Content.File file) || (extent == Extent.NONE && search.isAnywhere(file))) {
            return Optional.empty();
        }
        return switch (search.openToSend(file, path, extent == Extent.WHOLE)) {
            case ContentSearch.Found.Open(OpenContent found) -> {
                open = found;
                yield Optional.empty();
            }
            case ContentSearch.Found.Nowhere(Holders holders) ->
                Optional.of(FolderHistory.unavailable(path + "@" + revision, file, holders));
        };
    }

    /// Writes the bytes from `from` to before `to`.
    ///
    /// @throws IOException if the file is overwritten while it is read, or `out` fails
    public void writeTo(OutputStream out, long from, long to) throws IOException {
        if (content instanceof Content.Symlink(Bytes target)) {
            out.write(target.unsafeArray(), (int) from, (int) (to - from));
        } else {
            Objects.requireNonNull(open, "not opened")
                    .read(
                            from,
                            to,
                            bytes -> out.write(
                                    bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining()));
        }
    }

    @Override
    public void close() {
        if (open != null) {
            open.close();
        }
    }
}
