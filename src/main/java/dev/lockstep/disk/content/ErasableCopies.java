package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/// Erases copies of [UndoneFiles]. They outlive their records in the catalog, so they are chosen by their paths.
/// Thread-safe.
public final class ErasableCopies {
    private final FolderRoot state;
    private final UndoneIndex index;
    private final UnsentLines unsent;
    private final UndoneUse use;

    /// Says which copies to erase.
    public interface Choice {
        /// Whether the catalog still names the content, as of this call.
        boolean isRecorded(Digest content);

        /// Whether an erasure covers a copy that was made from this path at this time, in nanoseconds since 1970.
        boolean covers(RelativePath origin, long writtenNanos);
    }

    ErasableCopies(FolderRoot state, UndoneIndex index, UnsentLines unsent, UndoneUse use) {
        this.state = state;
        this.index = index;
        this.unsent = unsent;
        this.use = use;
    }

    /// Removes the covered copies that the catalog does not name. No file is undone meanwhile.
    ///
    /// @return false if nothing was removed, because the catalog has yet to learn of some copies
    public boolean erase(Choice choice, Workspace.Scope scope) throws IOException {
        synchronized (index) {
            if (unsent.count() > 0) {
                return false;
            }
            if (state.stat(UndoneFiles.DIRECTORY) != null) {
                SpillingSet<Digest> recorded = scope.set(Codec.DIGEST);
                forEach(copy -> {
                    if (choice.isRecorded(copy.content().digest())) {
                        recorded.add(Digest.of(copy.path().toBytes()));
                    }
                });
                long _ = use.removeIf((copy, stamp) -> !recorded.contains(Digest.of(copy.toBytes()))
                        && UndoneFiles.origins(copy).anyMatch(origin -> choice.covers(origin, stamp.ctimeNanos())));
                var _ = use.review(_ -> false);
            }
            return !Thread.currentThread().isInterrupted();
        }
    }

    /// Passes the contents with which the remaining copies begin. Without them these would be unreadable.
    public void forEachBase(Consumer<Content.File> action) throws IOException {
        forEach(copy -> Optional.ofNullable(copy.base()).ifPresent(action));
    }

    private void forEach(Consumer<UndoneIndex.Copy> action) throws IOException {
        for (RelativePath shard : index.shards()) {
            for (Digest digest : index.digests(shard)) {
                Optional.ofNullable(index.find(digest)).ifPresent(action);
            }
        }
    }
}
