package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.JoinedContent;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Lets the [ContentStore] look up, by digest, the backup copies of reverted local changes (see [UndoneFiles]).
/// Thread-safe.
public final class UndoneContents {
    private final ContentStore store;
    private volatile @Nullable Source source;

    private record Source(FolderRoot state, UndoneIndex index) {}

    UndoneContents(ContentStore store) {
        this.store = store;
    }

    /// Supplies the index in which the backup copies are looked up. Until this method is called, lookups find
    /// nothing.
    void readFrom(FolderRoot state, UndoneIndex index) {
        source = new Source(state, index);
    }

    /// Decides which data must be saved in the history when a file is replaced. The answer depends on the backup
    /// copies of reverted local changes. If the file has no backup copy, the result is the file's whole content.
    /// If the backup copy stores only appended bytes, the result is the earlier revision to which they were
    /// appended.
    ///
    /// @return null if this node already has all the bytes elsewhere
    public Content.@Nullable File toKeep(Content.File displaced) throws IOException {
        Source from = source;
        UndoneIndex.Copy copy = from == null ? null : from.index().find(displaced.digest());
        if (copy == null) {
            return displaced;
        }
        Content.File base = copy.base();
        return base == null || store.isOnDisk(base.digest()) ? null : base;
    }

    /// Opens the backup copy of a reverted file without verifying it. Returns null if the copy is missing. Also
    /// returns null if the copy stores only appended bytes, and this node lacks the revision that precedes those
    /// bytes.
    @Nullable
    OpenContent open(Digest digest) throws IOException {
        Source from = source;
        UndoneIndex.Copy copy = from == null ? null : from.index().find(digest);
        if (from == null || copy == null) {
            return null;
        }
        OpenContent own = new OpenFile(from.state().openRead(copy.path()), copy.ownBytes(), null);
        if (copy.base() == null) {
            return own;
        }
        OpenContent base = null;
        try {
            base = store.open(copy.base().digest(), ContentCheck.NONE);
            return base == null ? null : new JoinedContent(base, own);
        } finally {
            if (base == null) {
                own.close();
            }
        }
    }
}
