package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Decides when to download the file content that a reconciliation step needs. The step is held back until the
/// content has arrived. Only the control loop uses this class.
public final class NeededContents {
    private final FolderTrees trees;
    private final ContentStore contents;
    private final StepRetries retries;
    private final Fetches fetches;

    public NeededContents(FolderTrees trees, ContentStore contents, StepRetries retries, Fetches fetches) {
        this.trees = trees;
        this.contents = contents;
        this.retries = retries;
        this.fetches = fetches;
    }

    StepRetries retries() {
        return retries;
    }

    Fetches fetches() {
        return fetches;
    }

    /// Starts downloading a file in an ordered directory. Call this before any step of the reconciliation plan
    /// runs.
    ///
    /// @return the reason why the file has to wait; empty if its content is available or is not needed
    Optional<HoldReason> lackOfContent(PendingChange<RemoteChange.Lacking> change) {
        RemoteChange.Lacking lacking = change.subject();
        Entry entry = lacking.entry();
        if (entry == null
                || !(entry.content() instanceof Content.File file)
                || (lacking.record() != null && lacking.record().content().equals(file))
                || (lacking.step() instanceof Step.Replace replace && replace.isGrown())
                || (!fetches.joinFetch(file, RetryKey.of(entry.id())) && isAvailable(file))) {
            return Optional.empty();
        }
        if (retries.mayTry(RetryKey.of(entry.id()))) {
            retries.failed(RetryKey.of(entry.id()));
            fetches.fetch(file, change.path(), RetryKey.of(entry.id()));
        }
        return Optional.of(retries.obstacle(RetryKey.of(entry.id())));
    }

    /// Returns whether the content of a file is not in memory.
    boolean isLacking(Entry entry) {
        return entry.content() instanceof Content.File file && contents.inline().get(file.digest()) == null;
    }

    private boolean isAvailable(Content.File file) {
        try {
            return contents.isStored(file.digest());
        } catch (IOException unreadable) {
            // Writing the file will fail with the same error, which is reported then.
            return true;
        }
    }

    /// Returns whether the download of the entry's file content was already requested. That is the case if the
    /// previous reconciliation plan held back this entry, and the content has not changed since.
    boolean wasRequested(Entry entry) {
        return trees.incoming()
                .held(entry.id())
                .map(one -> one.change().subject())
                .filter(before -> before.step() != null
                        && before.entry() != null
                        && before.entry().content().equals(entry.content()))
                .isPresent();
    }

    /// Starts downloading a small new file immediately if this node is far behind. Normally the node first
    /// searches for an identical local file. A node that is far behind rarely has such a file, and the search
    /// costs more than the download. If the download fails, the next attempt includes the search.
    ///
    /// @return whether the download was requested, in which case the reconciliation step has to wait
    boolean fetchAtOnce(Step step, Entry entry) {
        if (!(step instanceof Step.Create create)
                || !(entry.content() instanceof Content.File file)
                || file.sizeBytes() == 0
                || file.sizeBytes() > PeerContents.TOGETHER_EACH_BYTES_MAX
                || trees.incoming().isInOrder(entry.id())
                || retries.isWaiting(RetryKey.of(entry.id()))
                || fetches.isFull()
                || contents.inline().get(file.digest()) != null
                || (file.inlineBytes() == 0 && isAvailable(file))) {
            return false;
        }
        retries.failed(RetryKey.of(entry.id()));
        prefetch(entry, create.to());
        pauseIfFetched(entry);
        return true;
    }

    /// Downloads a file in advance, while it is still waiting for earlier changes. Files are thus downloaded in
    /// parallel, although they are written to the folder one after another.
    void prefetch(Entry entry, DiskName diskName) {
        RelativePath path = trees.locations().path(diskName);
        if (entry.content() instanceof Content.File file
                && path != null
                && contents.inline().get(file.digest()) == null) {
            // The content of a recent commit may be arriving from its origin at this moment.
            boolean isAbsent = file.inlineBytes() == 0
                    && (trees.incoming().since(entry.id()) == null
                            || trees.incoming().indexBefore(entry.id())
                                    >= entry.revision().logIndex())
                    && trees.index().main(entry.id()) == null
                    && fetches.arePeersNear()
                    && !isAvailable(file);
            fetches.fetch(
                    file,
                    path,
                    RetryKey.of(entry.id()),
                    isAbsent ? PeerContents.TOGETHER_EACH_BYTES_MAX : SmallContents.EACH_BYTES_MAX);
        }
    }

    /// Returns whether a reconciliation step has to wait, either because its file is still being downloaded or
    /// because the download queue is full.
    boolean holdForContent(Step step, RetryKey key) {
        Entry entry = placedEntry(step);
        if (entry == null
                || !(entry.content() instanceof Content.File file)
                || contents.inline().get(file.digest()) != null) {
            return false;
        }
        boolean isAwaited = fetches.joinFetch(file, key);
        if (isAwaited) {
            retries.failed(key);
            pauseIfFetched(entry);
        }
        return isAwaited || fetches.isFull();
    }

    /// Excludes an entry from reconciliation while its content is being downloaded. An entry that other files
    /// have to wait for is not excluded.
    void pauseIfFetched(Entry entry) {
        EntryId id = entry.id();
        if (entry.content() instanceof Content.File content
                && !trees.incoming().isInOrder(id)
                && !trees.agreed().orderedKey(id, entry).isPresent()
                && fetches.joinFetch(content, RetryKey.of(id))) {
            trees.incoming().suspend(id, RemoteChange.Suspended.DOWNLOADING);
            trees.backlog().dropFilesOf(id);
        }
    }

    /// Returns the catalog entry that a reconciliation step creates or replaces in the folder, or null for any
    /// other kind of step.
    static @Nullable Entry placedEntry(Step step) {
        return switch (step) {
            case Step.Create(Entry placed, var _) -> placed;
            case Step.Replace(Item _, Entry by, boolean _) -> by;
            default -> null;
        };
    }
}
