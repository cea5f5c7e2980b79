package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Counts the local changes that this node has reverted, and measures the disk usage of the backup copies (see
/// [UndoneFiles]). Also deletes backup copies on request. Thread-safe. Deletions hold the lock of the
/// `UndoneIndex`, so they never overlap with a write by [UndoneFiles].
public final class UndoneUsage {
    /// The maximum number of missing revisions that one call of [#review] reports. A backup copy that stores only
    /// appended bytes needs the revision that precedes those bytes (its base).
    private static final int BASES_MAX = 256;

    private final FolderRoot state;
    private final UndoneIndex index;
    private final ContentStore store;
    private final AtomicReference<Size> size = new AtomicReference<>(new Size(0, 0));
    private final AtomicReference<UndoneChanges> changes = new AtomicReference<>(new UndoneChanges(0, null));

    /// The number and the total size of all backup copies of reverted files.
    ///
    /// @param bytes the sum of their file sizes
    public record Size(long files, long bytes) {
        Size with(long moreFiles, long moreBytes) {
            return new Size(files + moreFiles, bytes + moreBytes);
        }
    }

    /// The local changes that were reverted since the node started. This includes changes that need no backup
    /// copy, such as deletions.
    ///
    /// @param lastWritten the path of the most recent reverted change that wrote a file, or null if there is none
    public record UndoneChanges(long count, @Nullable RelativePath lastWritten) {}

    UndoneUsage(FolderRoot state, UndoneIndex index, ContentStore store) {
        this.state = state;
        this.index = index;
        this.store = store;
    }

    /// Returns the number and size of the backup copies: the result of the last [#measure], plus the copies made
    /// since then.
    public Size size() {
        return size.get();
    }

    public UndoneChanges changes() {
        return changes.get();
    }

    /// Counts one reverted change.
    ///
    /// @param written the path of the file or symlink that the change wrote, or null for any other change
    public void undid(@Nullable RelativePath written) {
        changes.updateAndGet(
                before -> new UndoneChanges(before.count() + 1, written == null ? before.lastWritten() : written));
    }

    void added(long files, long bytes) {
        size.updateAndGet(before -> before.with(files, bytes));
    }

    /// Removes expired backup copies and recounts the remaining ones. The recount is necessary because users
    /// delete copies by hand.
    ///
    /// @param isExpired decides from the ctime of a copy (nanoseconds since 1970) whether to remove the copy
    /// @return the number of removed copies
    public long measure(LongPredicate isExpired) throws IOException {
        return removeIf((_, stamp) -> isExpired.test(stamp.ctimeNanos()));
    }

    /// Like [#measure], but selects the copies to remove by their path in the state directory and their stat
    /// data.
    long removeIf(BiPredicate<RelativePath, Stamp> isChosen) throws IOException {
        Size[] found = {new Size(0, 0)};
        long[] removed = {0};
        Deque<RelativePath> unread = new ArrayDeque<>(List.of(UndoneFiles.DIRECTORY));
        while (!unread.isEmpty() && !Thread.currentThread().isInterrupted()) {
            RelativePath directory = unread.pop();
            forEachIfThere(directory, item -> {
                RelativePath path = directory.child(item.name());
                Stamp stamp = state.stat(path);
                if (stamp != null && stamp.kind() == Kind.DIRECTORY) {
                    unread.push(path);
                } else if (stamp != null && isChosen.test(path, stamp) && remove(path, stamp)) {
                    removed[0]++;
                } else if (stamp != null) {
                    found[0] = found[0].with(1, stamp.sizeBytes());
                }
                return true;
            });
        }
        size.set(found[0]);
        return removed[0];
    }

    private void forEachIfThere(RelativePath directory, FolderRoot.ItemVisitor visitor) throws IOException {
        try {
            state.forEachItem(directory, item -> !item.isNameable() || visitor.visit(item));
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND);
        }
    }

    /// Removes a backup copy unless it has changed since it was selected. Also removes the parent directories
    /// that become empty.
    private boolean remove(RelativePath copy, Stamp seen) throws IOException {
        synchronized (index) {
            if (!seen.equals(state.stat(copy))) {
                return false;
            }
            state.unlink(copy);
            RelativePath directory = copy.parent();
            while (directory.depth() > 1 && removeIfEmpty(directory)) {
                directory = directory.parent();
            }
            return true;
        }
    }

    private boolean removeIfEmpty(RelativePath directory) throws IOException {
        try {
            state.rmdir(directory);
            return true;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_EMPTY);
            return false;
        }
    }

    /// Removes the index records of deleted backup copies, and looks for missing base revisions. A copy that
    /// stores only appended bytes is unreadable without the base revision that precedes those bytes.
    ///
    /// @param isWanted selects the base revisions that may be reported
    /// @return a limited number of the selected base revisions that this node does not have
    public Set<Content.File> review(Predicate<Content.File> isWanted) throws IOException {
        Set<Content.File> lacking = new HashSet<>();
        for (RelativePath shard : index.shards()) {
            for (Digest digest : index.digests(shard)) {
                UndoneIndex.Copy copy = index.find(digest);
                Content.File base = copy == null ? null : copy.base();
                if (copy == null) {
                    synchronized (index) {
                        index.removeIfStale(digest);
                    }
                } else if (base != null
                        && lacking.size() < BASES_MAX
                        && isWanted.test(base)
                        && !store.isOnDisk(base.digest())) {
                    lacking.add(base);
                }
            }
        }
        return lacking;
    }
}
