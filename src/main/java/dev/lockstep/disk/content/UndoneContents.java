package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.JoinedContent;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The versions that this node has undone, as contents of its [ContentStore]. Thread-safe.
public final class UndoneContents {
    private final ContentStore store;
    private volatile @Nullable Source source;

    private record Source(FolderRoot state, UndoneIndex index) {}

    UndoneContents(ContentStore store) {
        this.store = store;
    }

    /// Until this call there are none.
    void readFrom(FolderRoot state, UndoneIndex index) {
        source = new Source(state, index);
    }

    /// The beginning of a displaced file that the history has to keep: all of it if it was not undone, and the base if
    /// only its added bytes were copied and no other file here has the base.
    ///
    /// @return null if this node has all bytes elsewhere
    public Content.@Nullable File toKeep(Content.File displaced) throws IOException {
        Source from = source;
        UndoneIndex.Copy copy = from == null ? null : from.index().find(displaced.digest());
        if (copy == null) {
            return displaced;
        }
        Content.File base = copy.base();
        return base == null || store.isOnDisk(base.digest()) ? null : base;
    }

    /// @return null if the copy or its base is missing; not verified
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
