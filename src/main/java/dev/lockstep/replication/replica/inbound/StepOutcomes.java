package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Processes the result of each attempt to run a reconciliation step. After a success, this class updates the
/// state that depends on the changed file. After a failure, it schedules a retry. Only the control loop uses this
/// class.
public final class StepOutcomes {
    private final FolderIndex index;
    private final Observation observation;
    private final FolderRules rules;
    private final Backlog backlog;
    private final Scans scans;
    private final ContentStore contents;
    private final StageTimes times;
    private final StepRetries retries;
    private final NeededContents needed;
    private long done;
    private boolean hasMovedDirectory;

    public StepOutcomes(
            FolderTrees trees,
            Scans scans,
            ContentStore contents,
            StageTimes times,
            StepRetries retries,
            NeededContents needed) {
        this.index = trees.index();
        this.observation = trees.observation();
        this.rules = trees.disk().rules();
        this.backlog = trees.backlog();
        this.scans = scans;
        this.contents = contents;
        this.times = times;
        this.retries = retries;
        this.needed = needed;
    }

    /// Returns the number of reconciliation steps that have succeeded since the node started.
    long done() {
        return done;
    }

    /// Tells the scan that this node has just created the directory and that the directory is still empty. The
    /// scan then does not have to list it.
    void createdEmpty(RelativePath directory) {
        scans.made(directory);
    }

    /// Updates the backlog after a reconciliation step has succeeded, or schedules a retry after the step has
    /// failed.
    ///
    /// @return whether the step has changed the folder in a way that may enable other steps
    boolean ended(Step step, StepResult result) {
        RetryKey key = RetryKey.of(step);
        switch (result) {
            case StepResult.Done() -> {
                done++;
                retries.forget(key);
                placed(step);
                if (step instanceof Step.Create create
                        && !create.entry().content().isDirectory()
                        && !create.hasTemporaryName()) {
                    // Nothing else depends on a new file or symlink, so reconciliation does not have to run
                    // again.
                    backlog.incoming().finished(create.entry().id());
                    return false;
                }
                if (step instanceof Step.Remove(Item item) && !item.content().isDirectory()) {
                    backlog.outgoing().finished(item.inode());
                }
                if (step instanceof Step.Move || step instanceof Step.Exchange) {
                    Item moved = ((Step.OnItem) step).item();
                    rereadIfJustPlaced(moved);
                    hasMovedDirectory |= moved.content().isDirectory() || step instanceof Step.Exchange;
                }
                if (step instanceof Step.Replace(Item item, Entry _, boolean _)) {
                    noteAppend(item.inode());
                    compareOtherNames(item.inode());
                } else if (step instanceof Step.Remove(Item item)) {
                    compareOtherNames(item.inode());
                } else if (step instanceof Step.Exchange(Item item, Item other, var _, var carried)) {
                    follow(item.inode());
                    follow(other.inode());
                    carried.forEach(move -> follow(move.item().inode()));
                } else if (key instanceof RetryKey.OfFile(Inode moved)) {
                    follow(moved);
                }
                return true;
            }
            case StepResult.Changed(RelativePath path) -> {
                if (scans.isLeftOut(path)) {
                    failed(key, new Problem(path, "an ignored file already exists at this path"));
                } else {
                    retries.failed(key);
                }
                scans.unexpected(path);
            }
            case StepResult.Missing missing -> {
                retries.failed(key);
                needed.fetches().add(missing, key);
                Optional.ofNullable(NeededContents.placedEntry(step)).ifPresent(needed::pauseIfFetched);
            }
            case StepResult.Pending() -> retries.failed(key);
            case StepResult.Busy(RelativePath path) ->
                failed(key, new Problem(path, ErrorCode.FILE_OPEN, "a program has it open for writing"));
            case StepResult.Refused(RelativePath path, ErrorCode code, String reason) ->
                failed(key, new Problem(path, code, code == ErrorCode.NO_SPACE ? withMissingInodes(reason) : reason));
        }
        return false;
    }

    /// Like [#ended], for a replacement in a run, which no plan has to confirm.
    void exchanged(Step.Replace step, StepResult result) {
        if (ended(step, result)) {
            backlog.settle(step.by().id(), step.by(), step);
        }
    }

    /// Schedules the unread files again whose directory the plan has renamed, because their scans are waiting
    /// under the old paths.
    void endPlan() {
        if (hasMovedDirectory) {
            hasMovedDirectory = false;
            for (Inode file : observation.differing()) {
                Item item = observation.item(file);
                RelativePath path = item == null || item.isRead() ? null : observation.path(item.diskName());
                if (path != null && !scans.isPending(path)) {
                    scans.now(path);
                }
            }
        }
    }

    /// A program may have written to the file in the moment in which it was placed. Only an event shows that, but
    /// the event has the old name.
    private void rereadIfJustPlaced(Item moved) {
        IndexRecord record = moved.isSettled() ? null : index.record(moved.inode());
        if (record != null && record.stamp().ctimeNanos() - moved.stamp().ctimeNanos() < DirtyPaths.SETTLE_NANOS) {
            Optional.ofNullable(index.path(record)).ifPresent(scans::reread);
        }
    }

    /// Finishes the move of a directory to another disk. The directory has been recreated there, so the original
    /// directory and its files are scheduled for removal.
    private void follow(Inode moved) {
        IndexRecord record = index.record(moved);
        if (record != null && record.isSpare()) {
            backlog.outgoing().changed(moved);
            backlog.changedBelow(moved, below -> backlog.outgoing().changed(below.inode()));
        }
    }

    private void placed(Step step) {
        Entry entry = NeededContents.placedEntry(step);
        RemoteChange.Since first = entry == null ? null : backlog.incoming().since(entry.id());
        if (entry != null && first != null) {
            times.placed.ended(pathOf(entry.id()), first.nanos());
        }
        IndexRecord record = entry == null ? null : index.main(entry.id());
        if (record != null && record.content() instanceof Content.File file) {
            contents.inline().placed(file.digest(), record.inode());
        }
        if (step instanceof Step.SetAttributes(Item item, var _)) {
            Optional.ofNullable(observation.path(item.diskName()))
                    .ifPresent(path -> scans.setAttributes(path, item.inode()));
        }
        if (touchesRules(step) && rules.read()) {
            scans.subtree(RelativePath.ROOT);
        }
    }

    /// Returns whether the step has written, moved or removed one of the folder's rule files, such as
    /// `.lockstepignore`.
    private static boolean touchesRules(Step step) {
        return switch (step) {
            case Step.Create one -> isRuleFile(one.to());
            case Step.Move one -> isRuleFile(one.item().diskName()) || isRuleFile(one.to());
            case Step.Exchange one ->
                isRuleFile(one.item().diskName()) || isRuleFile(one.other().diskName());
            case Step.OnItem one -> isRuleFile(one.item().diskName());
            case Step.Rebase _, Step.Forget _, Step.Propose _ -> false;
        };
    }

    private static boolean isRuleFile(DiskName name) {
        return name.directory().equals(Inode.ROOT) && FolderRules.FILES.contains(name.name());
    }

    private Supplier<@Nullable RelativePath> pathOf(EntryId id) {
        return () -> {
            IndexRecord record = index.main(id);
            return record == null ? null : index.path(record);
        };
    }

    /// Informs the scan if this node has updated a file by appending to it rather than by replacing it. The
    /// file's old inode still has an index record in that case.
    private void noteAppend(Inode file) {
        IndexRecord record = index.record(file);
        RelativePath path = record == null ? null : index.path(record);
        if (record != null && path != null) {
            scans.appended(path, record);
        }
    }

    /// Scans the other hard links of a file that was replaced or removed. The [Inode] object that identifies a
    /// file in the index changes when only one link remains, so that link has to be indexed again.
    private void compareOtherNames(Inode inode) {
        if (inode.name() != 0) {
            for (IndexRecord other : index.names(inode)) {
                RelativePath path = index.path(other);
                if (path != null) {
                    scans.now(path);
                }
            }
        }
    }

    private void failed(RetryKey key, Problem problem) {
        retries.failed(key);
        retries.explain(key, problem);
    }

    /// Returns a more precise reason if the disk has run out of inodes. The kernel reports the same error for a
    /// lack of inodes as for a lack of free space.
    private String withMissingInodes(String reason) {
        try {
            return contents.room().files() == 0 ? InsufficientSpace.forInodes().detail() : reason;
        } catch (IOException unknown) {
            return reason;
        }
    }
}
