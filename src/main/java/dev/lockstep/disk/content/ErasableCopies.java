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

/// Erases the backup copies that were saved before local changes were reverted (see [UndoneFiles]). The copies
/// are selected by path, because the catalog may already have dropped the history record for a copy. Thread-safe.
public final class ErasableCopies {
    private final FolderRoot state;
    private final UndoneIndex index;
    private final UnsentRecords unsent;
    private final UndoneUsage use;

    /// Decides which copies to erase.
    public interface Choice {
        /// Returns whether the catalog currently refers to the file content with this digest.
        boolean isRecorded(Digest content);

        /// Returns whether an erase request applies to a copy.
        ///
        /// @param origin the path in the folder from which the copy was made
        /// @param writtenNanos the time at which the copy was made, in nanoseconds since 1970
        boolean covers(RelativePath origin, long writtenNanos);
    }

    ErasableCopies(FolderRoot state, UndoneIndex index, UnsentRecords unsent, UndoneUsage use) {
        this.state = state;
        this.index = index;
        this.unsent = unsent;
        this.use = use;
    }

    /// Removes the backup copies that match an erase request. A copy is kept if the catalog still refers to its
    /// content. No new copy can be made while this method runs.
    ///
    /// @return false if the call must be repeated later. This happens if the history records for some copies are
    ///     not committed yet, or if the thread was interrupted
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

    /// Some backup copies store only the bytes that were appended to an earlier revision (the base), and are
    /// unreadable without it. This method passes the base of each such copy to the action.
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
