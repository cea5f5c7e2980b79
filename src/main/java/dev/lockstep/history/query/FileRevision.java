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

/// One revision of a file or symlink. Only as much of the content is read as the caller needs. Not thread-safe.
public final class FileRevision implements AutoCloseable {
    private final RelativePath path;
    private final Revision revision;
    private final Content content;
    private final Optional<ChosenImage> image;
    private final ContentSearch search;
    private @Nullable OpenContent open;

    /// Specifies how much of the content the caller needs.
    public enum Extent {
        NONE,
        /// The caller needs a byte range, and normally only that range is read. The rest of the file is read
        /// only if the file changes during the read.
        PART,
        /// The whole content. The content is verified before the first byte is sent, so that a damaged local
        /// copy can be replaced by a copy from a peer.
        WHOLE
    }

    FileRevision(
            RelativePath path, Revision revision, Content content, Optional<ChosenImage> image, ContentSearch search) {
        this.path = path;
        this.revision = revision;
        this.content = content;
        this.image = image;
        this.search = search;
    }

    /// Returns the commit that created this content.
    public Revision revision() {
        return revision;
    }

    public Content content() {
        return content;
    }

    /// Describes the content if it is the image of a database that was chosen for an earlier point in time.
    public Optional<ChosenImage> image() {
        return image;
    }

    public boolean isSymlink() {
        return content instanceof Content.Symlink;
    }

    /// Returns the size of the file, or the length of the target of the symlink.
    public long sizeBytes() {
        return FolderHistory.sizeBytes(content);
    }

    /// Locates the content on this or another node. Call this once, before [#writeTo].
    ///
    /// @return the reason why the content is unavailable, or empty if it is available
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

    /// Writes the bytes from `from` (inclusive) to `to` (exclusive).
    ///
    /// @throws IOException if the file is overwritten while it is being read, or if `out` fails
    public void writeTo(OutputStream out, long from, long to) throws IOException {
        if (content instanceof Content.Symlink(Bytes target)) {
            out.write(target.unsafeArray(), (int) from, (int) (to - from));
        } else {
            Objects.requireNonNull(open, "open() must be called before writeTo()")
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
