package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.function.Function;

/// Runs the steps that give files and directories other names. Owned by the control loop. The way of a rename:
///
/// 1. A file is identified by its inode, so `Reconciler` takes a known inode under another name for a move. A file
///    that is renamed over another one is an edit of that one instead (`SavedOver`).
/// 2. `ProposalSteps` proposes the move once all earlier proposals are decided. It names the entry by its id and has
///    no content, so a directory moves by one change, and a concurrent edit follows. `Rules` decide conflicts.
/// 3. On the other nodes, `Arrangement` orders the renames so that each name is free or exchanged.
///
/// @param place creates an entry on another disk
record Moves(
        FolderIndex index,
        Observation observation,
        Locations locations,
        Staging staging,
        Function<Step.Create, StepResult> place) {

    StepResult setAside(Item item, Inode directory, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        return record == null
                ? changed(at)
                : move(item, DiskName.aside(directory, record.id(), name -> observation.at(name) == null), at);
    }

    StepResult move(Item item, DiskName to, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        Location target = locations.of(to);
        if (record == null || target == null || !isThere(item, at)) {
            return changed(at);
        }
        String obstacle = locations.obstacle(to);
        if (obstacle != null) {
            return new StepResult.Refused(target.path(), obstacle);
        }
        if (target.equals(at)) {
            return missDirectory(item.diskName(), to, at);
        }
        IndexRecord base = record.resumed(item.diskName(), item.attributes());
        index.put(base.intending(to, base.attributes()));
        try {
            Renames.move(at, target, () -> staging.removed(item.content(), record, at));
        } catch (FolderException refused) {
            index.put(base);
            return switch (refused.errno()) {
                case EXISTS -> changed(target);
                case OTHER_DEVICE -> copy(item, base, to, at, target);
                default -> throw refused;
            };
        }
        FailPoint.PLACING_MOVED.pass();
        moved(base, to);
        return new StepResult.Done();
    }

    /// Moves an entry to another disk, which no rename can do: creates a new file there, and makes the old one a
    /// spare, which the next plan removes.
    private StepResult copy(Item item, IndexRecord old, DiskName to, Location at, Location target) throws IOException {
        if (ReadLease.isOpen(at, item.content())) {
            return new StepResult.Busy(at.path());
        }
        Entry entry = new Entry(
                old.id(),
                EntryId.ROOT,
                to.name(),
                old.content(),
                old.attributes(),
                old.revision(),
                old.revision(),
                false);
        StepResult result = changed(target);
        index.put(old.spare(true));
        try {
            result = place.apply(new Step.Create(entry, to));
        } finally {
            if (!(result instanceof StepResult.Done)) {
                index.put(old);
            }
        }
        observation.refresh(old.inode());
        return result;
    }

    /// Two directories seem to have the same path: one of them is a stale record after a power loss.
    private StepResult missDirectory(DiskName one, DiskName other, Location at) {
        missIfGone(one.directory());
        missIfGone(other.directory());
        return changed(at);
    }

    /// Whether the item is still at its path. Its content may have changed: that does not prevent a rename.
    static boolean isThere(Item item, Location at) throws IOException {
        Stamp now = at.root().stat(at.path());
        return now != null
                && now.isSameInode(item.stamp())
                && now.kind() == item.stamp().kind();
    }

    /// Keeps the old stamp in the record, so that the next scan compares the content: a program may have written
    /// to the file before the rename.
    private void moved(IndexRecord base, DiskName to) {
        Inode inode = base.inode().movedTo(to);
        if (!inode.equals(base.inode())) {
            index.remove(base.inode());
            observation.settle(base.inode());
        }
        index.put(base.at(to).on(inode));
        observation.settle(inode);
    }

    StepResult exchange(Step.Exchange exchange, Location at) throws IOException {
        Item item = exchange.item();
        Item other = exchange.other();
        IndexRecord first = index.record(item.inode());
        IndexRecord second = index.record(other.inode());
        Location target = locations.of(other.diskName());
        if (first == null || second == null || target == null || !isThere(item, at) || !isThere(other, target)) {
            return changed(target == null ? at : target);
        }
        if (target.equals(at)) {
            return missDirectory(item.diskName(), other.diskName(), at);
        }
        if (exchange.isOtherDeleted() && ReadLease.isOpen(target, other.content())) {
            return new StepResult.Busy(target.path());
        }
        IndexRecord one = first.resumed(item.diskName(), item.attributes());
        IndexRecord two = second.resumed(other.diskName(), other.attributes());
        index.put(one.intending(other.diskName(), one.attributes()));
        index.put(two.intending(item.diskName(), two.attributes()));
        try {
            at.root().rename(at.path(), target.root(), target.path(), RenameMode.EXCHANGE);
        } catch (FolderException refused) {
            index.put(one);
            index.put(two);
            if (refused.errno() == Errno.OTHER_DEVICE || refused.errno() == Errno.UNSUPPORTED) {
                return setAside(other, other.diskName().directory(), target);
            }
            throw refused;
        }
        FailPoint.PLACING_MOVED.pass();
        // The last event under the second name is MOVED_FROM, although a file is there.
        target.root().announce(target.path());
        moved(one, other.diskName());
        moved(two, item.diskName());
        return new StepResult.Done();
    }

    /// After a step that did nothing: marks the file as missing if it is not where it was observed.
    void missIfGone(Inode file) {
        Item item = observation.item(file);
        Location at = item == null ? null : locations.of(item.diskName());
        if (item == null || at == null) {
            return;
        }
        try {
            Stamp now = at.root().stat(at.path());
            if (now == null || !Inode.of(now, item.diskName()).equals(file)) {
                observation.miss(file);
            }
        } catch (IOException unreadable) {
            // The next scan reports it.
        }
    }
}
