package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.JoinedContent;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Makes the copies of reverted files (see [UndoneFiles]) readable by digest through the [ContentStore].
/// Thread-safe.
public final class UndoneContents {
    private final ContentStore store;
    private volatile @Nullable Source source;

    private record Source(FolderRoot state, UndoneIndex index) {}

    UndoneContents(ContentStore store) {
        this.store = store;
    }

    /// Connects this object to the index of the copies. Before this call, no copy is found.
    void readFrom(FolderRoot state, UndoneIndex index) {
        source = new Source(state, index);
    }

    /// Returns the part of a displaced file that the history has to keep. That is the whole content if there is
    /// no copy of it among the reverted files. If the copy has only the appended bytes, it is the base of the
    /// copy, unless another file on this node has that base.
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

    /// Opens a reverted content without verifying it. Returns null if the copy or its base is missing.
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
