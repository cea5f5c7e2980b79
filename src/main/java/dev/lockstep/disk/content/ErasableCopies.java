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

/// Erases the copies of reverted files (see [UndoneFiles]). A copy can outlive its record in the catalog, so
/// copies are selected by their paths. Thread-safe.
public final class ErasableCopies {
    private final FolderRoot state;
    private final UndoneIndex index;
    private final UnsentRecords unsent;
    private final UndoneUsage use;

    /// Decides which copies to erase.
    public interface Choice {
        /// Returns whether the catalog still refers to the content at the time of this call.
        boolean isRecorded(Digest content);

        /// Returns whether an erasure covers a copy that was made from the path `origin` at the given time, in
        /// nanoseconds since 1970.
        boolean covers(RelativePath origin, long writtenNanos);
    }

    ErasableCopies(FolderRoot state, UndoneIndex index, UnsentRecords unsent, UndoneUsage use) {
        this.state = state;
        this.index = index;
        this.unsent = unsent;
        this.use = use;
    }

    /// Removes the copies that an erasure covers and that the catalog does not refer to. No new copy can be made
    /// while this method runs.
    ///
    /// @return false if the call has to be repeated, because the records of some copies have not reached the
    ///     catalog yet, or because the thread was interrupted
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

    /// Passes the base of each remaining copy that stores only appended bytes. Such a copy is unreadable without
    /// its base.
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
