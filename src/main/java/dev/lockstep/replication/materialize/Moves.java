package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.naming.DiscardedNames;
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
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Runs the reconciliation steps that rename files and directories. Only the control loop uses this class.
///
/// A rename is replicated in three stages:
///
/// 1. Files are identified by their inodes, so `Reconciler` treats a known inode under a new name as a move. A
///    file that is renamed over another file is treated as an edit of that other file instead (see `SavedOver`).
/// 2. `ProposalSteps` proposes the move once all earlier proposals have their outcomes. The move refers to the
///    entry by its id and contains no content. A whole directory therefore moves with one change, and a
///    concurrent edit applies to the moved file. The catalog's `Rules` resolve conflicts.
/// 3. On the other nodes, `Arrangement` orders the renames so that each target name is either free or exchanged.
final class Moves {
    private final FolderIndex index;
    private final Observation observation;
    private final Locations locations;
    private final Staging staging;
    private final Function<Step.Create, StepResult> place;

    /// @param place creates the file of an entry; used when an entry moves to another file system
    Moves(
            FolderIndex index,
            Observation observation,
            Locations locations,
            Staging staging,
            Function<Step.Create, StepResult> place) {
        this.index = index;
        this.observation = observation;
        this.locations = locations;
        this.staging = staging;
        this.place = place;
    }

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
        // An edit that has not been scanned yet must be proposed under its own path, not in a recycle bin.
        if (DiscardedNames.isDiscarding(at.path(), target.path(), item.content())
                && !Materializer.isUnchanged(at.root().stat(at.path()), item)) {
            return changed(at);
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

    /// Moves an entry to another file system, which rename(2) cannot do. Creates a new file at the target, and
    /// marks the old file as a redundant copy (a spare), which the next reconciliation removes.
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

    /// Cancels a move whose source and target turn out to have the same path. One of the two parent directories
    /// then exists only in the folder index, where a power loss has left a stale record. This method marks that
    /// directory as missing.
    private StepResult missDirectory(DiskName one, DiskName other, Location at) {
        missIfGone(one.directory());
        missIfGone(other.directory());
        return changed(at);
    }

    /// Returns whether the item's inode is still at its path. A changed content does not matter for a rename.
    static boolean isThere(Item item, Location at) throws IOException {
        Stamp now = at.root().stat(at.path());
        return now != null
                && now.isSameInode(item.stamp())
                && now.kind() == item.stamp().kind();
    }

    /// Records a completed rename in the folder index. A program may have written to the file just before the
    /// rename. The record therefore keeps the old stat data, which makes the next scan read the file.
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
        List<Carried> carried = new ArrayList<>();
        for (Step.Move move : exchange.carried()) {
            prepareCarrying(move, at, target).ifPresent(carried::add);
        }
        carried.forEach(
                move -> index.put(move.base().intending(move.to(), move.base().attributes())));
        try {
            at.root().rename(at.path(), target.root(), target.path(), RenameMode.EXCHANGE);
        } catch (FolderException refused) {
            index.put(one);
            index.put(two);
            carried.forEach(move -> index.put(move.base()));
            refused.rethrowUnless(Errno.OTHER_DEVICE, Errno.UNSUPPORTED);
            return setAside(other, other.diskName().directory(), target);
        }
        List<Carried> returned = new ArrayList<>();
        List<Carried> stuck = new ArrayList<>();
        for (Carried move : carried) {
            (move.tryToMove() ? returned : stuck).add(move);
        }
        FailPoint.PLACING_MOVED.pass();
        // After an exchange, the last inotify event for the target name is MOVED_FROM, so other programs that
        // watch the folder would think that the file is gone. Trigger one more event for the name.
        target.root().announce(target.path());
        moved(one, other.diskName());
        moved(two, item.diskName());
        returned.forEach(move -> moved(move.base(), move.to()));
        stuck.forEach(move -> index.put(move.base()));
        return new StepResult.Done();
    }

    /// A directory that an exchange takes from the path `kept` to the path `displaced`, and that has to return.
    private record Carried(IndexRecord base, DiskName to, Location kept, Location displaced) {
        /// If this fails, a later plan moves the directory, or reports the error.
        boolean tryToMove() {
            try {
                displaced.root().rename(displaced.path(), kept.root(), kept.path(), RenameMode.NO_REPLACE);
                return true;
            } catch (FolderException refused) {
                return false;
            }
        }
    }

    /// Returns empty if the move would not restore the directory's path after an exchange of `one` and `other`.
    private Optional<Carried> prepareCarrying(Step.Move move, Location one, Location other) {
        Item item = move.item();
        IndexRecord record = index.record(item.inode());
        Location from = locations.of(item.diskName());
        Location to = locations.of(move.to());
        if (record == null
                || from == null
                || to == null
                || !(isAlike(from, one, to, other) || isAlike(from, other, to, one))
                || locations.obstacle(move.to()) != null
                || !Io.orElse(() -> isThere(item, from), false)) {
            return Optional.empty();
        }
        return Optional.of(new Carried(record.resumed(item.diskName(), item.attributes()), move.to(), from, to));
    }

    /// Returns whether two locations have the same path below their directories.
    private static boolean isAlike(Location first, Location aboveFirst, Location second, Location aboveSecond) {
        return first.root().equals(aboveFirst.root())
                && second.root().equals(aboveSecond.root())
                && first.path().startsWith(aboveFirst.path())
                && second.path().equals(aboveSecond.path().resolve(first.path().relativeTo(aboveFirst.path())));
    }

    /// Marks the file as missing if it is no longer where the scan observed it. Call this when a step has found
    /// that the folder changed.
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
            // The error can be ignored here, because the next scan will report it.
        }
    }
}
