package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.recovery.SyncPoints;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.SmallContents;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Provides the file contents for this node's proposals. A small file is sent inside the proposal. A large file
/// has to be copied to a majority of the voters before its change is proposed. Only the control loop uses this
/// class.
public final class ProposedContents {
    private final FolderTrees trees;
    private final ContentStore store;
    private final SmallContents small;
    private final ContentCopies copies;
    private final SyncPoints syncPoints;
    private final BooleanSupplier isUndoing;

    /// @param isUndoing whether this node reverts local changes instead of proposing them
    public ProposedContents(
            FolderTrees trees,
            ContentStore store,
            SmallContents small,
            ContentCopies copies,
            SyncPoints syncPoints,
            BooleanSupplier isUndoing) {
        this.trees = trees;
        this.store = store;
        this.small = small;
        this.copies = copies;
        this.syncPoints = syncPoints;
        this.isUndoing = isUndoing;
    }

    SmallContents small() {
        return small;
    }

    ContentCopies copies() {
        return copies;
    }

    /// Returns a listener for [ContentCopies]. When a copy ends, the listener schedules the file to be reconciled
    /// again.
    public static ContentCopies.Ended planningAgain(Scans scans, Backlog backlog) {
        return (agreed, path, failure) -> {
            if (failure != null) {
                // The copy may have failed because the file was deleted. Check the path immediately, because
                // backpressure may have paused the normal scan.
                scans.now(path);
                boolean _ = scans.compareWithRecord(path);
            }
            backlog.changed(agreed);
        };
    }

    /// Returns the content to send inside the proposal of a local change. The list is empty if the change has no
    /// file content, or if the content is large and was copied separately.
    ///
    /// @return null if the file has changed or disappeared since it was scanned
    @Nullable
    List<Bytes> takeInline(Step.ProposedChange proposed) {
        Content.File file = changedFile(proposed);
        if (file == null || isLarge(file)) {
            return List.of();
        }
        RelativePath path = trees.locations().path(proposed.agreed().getFirst().diskName());
        if (!proposed.isContentInFile()) {
            try (OpenContent stored = store.open(file.digest(), ContentCheck.STORED_FILES)) {
                return stored == null ? null : List.of(stored.first(file.sizeBytes()));
            } catch (IOException unreadable) {
                return null;
            }
        }
        return path == null ? null : small.take(path, file).map(List::of).orElse(null);
    }

    /// Releases the temporary copies of a file's content, because the cluster has accepted or rejected the file's
    /// change.
    void decided(Step.ProposedChange proposed) {
        Content.File file = changedFile(proposed);
        if (file != null) {
            store.inline().placed(file.digest(), proposed.agreed().getFirst().inode());
        }
        if (file != null && isLarge(file)) {
            copies.forget(file);
            syncPoints.release(file.digest());
        }
    }

    /// Shortens the time for which the voters keep an uploaded file, after the cluster has accepted the change
    /// that uses the upload. See [ContentCopies#spend].
    void spendLease(Step.ProposedChange proposed) {
        Optional.ofNullable(putFile(proposed.change())).ifPresent(copies::spend);
    }

    /// Starts copying the content of a large file, unless a majority of the voters already has it.
    ///
    /// @return whether the change needs no further copy and may be proposed
    boolean ensureCopied(Step.ProposedChange proposed) {
        Content.File file = changedFile(proposed);
        if (file == null || !lacksCopy(file)) {
            return true;
        }
        IndexRecord agreed = proposed.agreed().getFirst();
        RelativePath path = trees.locations().path(agreed.diskName());
        if (path != null) {
            boolean isGrown =
                    proposed.change() instanceof Change.Put put && put.marks().contains(Change.Mark.GROWN);
            copies.add(
                    file,
                    agreed,
                    path,
                    Optional.ofNullable(isGrown ? trees.index().record(agreed.inode()) : null)
                            .map(trees.index()::path));
        }
        return false;
    }

    boolean lacksCopy(Content.File file) {
        return isLarge(file) && !copies.isCopied(file) && !isUndoing.getAsBoolean();
    }

    boolean lacksLease(Change change) {
        Content.File file = putFile(change);
        return file != null && isLarge(file) && !copies.isLeased(file);
    }

    private static Content.@Nullable File changedFile(Step.ProposedChange proposed) {
        return proposed.agreed().isEmpty() ? null : putFile(proposed.change());
    }

    static Content.@Nullable File putFile(Change change) {
        return change.first() instanceof Change.Put put && put.content() instanceof Content.File file ? file : null;
    }

    private static boolean isLarge(Content.File file) {
        return file.sizeBytes() > SmallContents.EACH_BYTES_MAX;
    }
}
