package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/// Collects the steps that make the folder match the catalog, and orders them so that each name is free when a
/// step needs it. No step renames a file over another file, so a rename cannot destroy data.
///
/// One reconciliation plan renames each file at most once, and the next plan continues from the result. Cycles of
/// renames do not cause a deadlock. If directories have to move into each other, the innermost directory can move
/// first. In any other cycle, one file is set aside under a temporary name.
///
/// If the target name is in use, the two names are exchanged atomically, so that programs never find a name
/// missing. Rotated log files (see `Rotation`) are an exception, because `tail -F` would print every file that
/// briefly has the log's name. Log files are instead renamed in their original order: first `log.1` to `log.2`,
/// and then `log` to `log.1`.
final class Arrangement {
    private final Trees trees;
    private final Reconciler.Placement placement;
    private final List<Step> steps = new ArrayList<>();

    /// The steps that exchange two names. They run before all other steps, so that a new directory gets its name
    /// before any files are moved into it from the old directory.
    private final List<Step.Exchange> exchanges = new ArrayList<>();

    /// The rotated log files that have to be renamed, by their target name.
    private final Map<DiskName, Item> rotated = new LinkedHashMap<>();

    private final List<Item> removed = new ArrayList<>();
    /// The files for which a step has already been planned.
    private final Set<Inode> used = new HashSet<>();
    private final Map<Inode, Boolean> claimedDirectories = new HashMap<>();
    private final Set<Inode> adopted = new HashSet<>();
    private final Map<EntryId, List<Entry>> withoutParent = new HashMap<>();

    Arrangement(Trees trees, Reconciler.Placement placement) {
        this.trees = trees;
        this.placement = placement;
    }

    /// Plans to create a catalog entry in the folder, provided that the parent directory exists and the name is
    /// free.
    ///
    /// A name that a pending proposal refers to does not count as free, even if no file has that name. A user may
    /// have deleted the proposed file in the meantime, and `entry` may be that very file. Only the outcome of the
    /// proposal shows whether that is the case.
    ///
    /// If the name is occupied by an unchanged file that belongs to another existing entry, that file gets a
    /// temporary name, and the next reconciliation plan creates the entry. A file with local changes is left
    /// alone until its changes are committed.
    void place(Entry entry) {
        DiskName target = trees.target(entry);
        Item occupant = target == null ? null : trees.disk().at(target);
        if (target == null) {
            withoutParent
                    .computeIfAbsent(entry.parent(), _ -> new ArrayList<>())
                    .add(entry);
        } else if (occupant == null && !trees.undecided().contains(target)) {
            steps.add(new Step.Create(entry, target));
        } else if (occupant != null && trees.isUntouched(occupant) && isSwappedWithNewEntry(occupant)) {
            Inode directory = occupant.diskName().directory();
            steps.add(new Step.Create(
                    entry,
                    DiskName.aside(directory, entry.id(), name -> trees.disk().at(name) == null)));
        } else if (occupant != null
                && trees.isUntouched(occupant)
                && trees.isAlive(occupant)
                && !trees.isRotated(occupant)) {
            // Rename the file that occupies the name to a temporary name first. That file's final path may be
            // inside the new directory, which cannot be created until the name is free.
            setAside(occupant, occupant);
        }
    }

    /// Returns whether one commit has renamed the item, and has given its name to an entry that is not in the folder
    /// yet. That entry is created under a temporary name and then exchanged, so that the name is never missing.
    boolean isSwappedWithNewEntry(Item item) {
        Entry next = trees.entryAt(item.diskName());
        IndexRecord record =
                next == null || !trees.isAlive(item) ? null : trees.index().record(item.inode());
        Entry own = record == null ? null : trees.entry(record.id());
        return next != null
                && own != null
                && own.changed().logIndex() == next.changed().logIndex()
                && own.content().isDirectory() == next.content().isDirectory()
                && trees.index().main(next.id()) == null
                && item.diskName().equals(trees.target(next))
                && !trees.isRotated(item)
                && !placement.isFailing(next.id())
                && !placement.isInOrderedDirectory(next);
    }

    Map<EntryId, List<Entry>> withoutParent() {
        return withoutParent;
    }

    /// Removes nothing below a directory that gets another entry, because that entry may have the same files.
    void keepChildren(Item directory) {
        adopted.add(directory.inode());
    }

    /// Prevents this plan from renaming the item, even to a temporary name.
    void keep(Item item) {
        used.add(item.inode());
    }

    void move(Item item, DiskName target) {
        if (!trees.isRotated(item) || rotated.putIfAbsent(target, item) != null) {
            rename(item, target);
        }
    }

    /// Plans one step that brings the item closer to its target name:
    ///
    /// - If the target name is free, the item is renamed. But if another file is to take the item's current name,
    ///   the item waits and is exchanged with that file, so that the name is never missing.
    /// - If the target name belongs to a directory above the item, the two cannot be exchanged. The item first
    ///   gets a temporary name next to that directory.
    /// - If another file without local changes has the target name, the two files are exchanged. A later plan
    ///   then moves or removes the other file under its new name.
    ///
    /// In all other cases the item waits for a later reconciliation plan.
    private void rename(Item item, DiskName target) {
        Item occupant = trees.disk().at(target);
        boolean isBlocked = occupant == null && isClaimed(item.diskName());
        if (trees.isWithin(target, item) || used.contains(item.inode()) || isBlocked) {
            return;
        }
        if (occupant == null) {
            used.add(item.inode());
            steps.add(new Step.Move(item, target));
        } else if (trees.isWithin(item.diskName(), occupant)) {
            if (trees.isNameAgreed(occupant)) {
                setAside(item, occupant);
            }
        } else if (trees.isUntouched(occupant)
                && (trees.isAlive(occupant) || (isDeleted(occupant) && mayTakeNameOf(item, occupant)))
                && used.add(occupant.inode())) {
            used.add(item.inode());
            exchanges.add(new Step.Exchange(item, occupant, !trees.isAlive(occupant), List.of()));
        }
    }

    /// Plans the renames of rotated log files. In a chain of renames, such as `log` to `log.1` and `log.1` to
    /// `log.2`, the file with a free target name is renamed first. If an older log file still occupies the name
    /// at the end of the chain and is waiting for its last lines, the whole chain waits.
    private void rotate() {
        Map<DiskName, DiskName> targets = new HashMap<>();
        rotated.forEach((target, item) -> targets.put(item.diskName(), target));
        Map<DiskName, Item> cycles = new LinkedHashMap<>(rotated);
        rotated.forEach((end, last) -> {
            if (!targets.containsKey(end)) {
                boolean isFree = leave(last, end);
                cycles.remove(end);
                DiskName free = last.diskName();
                for (Item next = cycles.remove(free); next != null; next = cycles.remove(free)) {
                    isFree = isFree && used.add(next.inode()) && steps.add(new Step.Move(next, free));
                    free = next.diskName();
                }
            }
        });
        cycles.forEach((target, item) -> rename(item, target));
    }

    /// Plans to rename the oldest file in a chain of rotated logs. Its target name may still belong to a file
    /// that is deleted in the catalog. In that case the log file gets a temporary name, and a later
    /// reconciliation plan exchanges the two files.
    ///
    /// @return whether the current name of `last` is free after the planned steps have run
    private boolean leave(Item last, DiskName end) {
        Item occupant = trees.disk().at(end);
        if (occupant == null) {
            return used.add(last.inode()) && steps.add(new Step.Move(last, end));
        }
        if (isDeleted(occupant)) {
            return setAside(last, occupant);
        }
        if (!trees.isRotated(occupant)) {
            rename(last, end);
        }
        return false;
    }

    /// Returns whether the names of `item` and `occupant` may be exchanged. The exchange is forbidden if
    /// `occupant` is a deleted directory and would get a temporary name. If a program then saved a file in that
    /// directory, the temporary name would be replicated.
    private boolean mayTakeNameOf(Item item, Item occupant) {
        return !(occupant.content().isDirectory() && isAside(item));
    }

    private boolean isAside(Item item) {
        IndexRecord record = trees.index().record(item.inode());
        return record != null && item.diskName().isAside(record.id());
    }

    /// Returns whether the item's entry is deleted in the catalog, and no user has changed the item.
    private boolean isDeleted(Item item) {
        IndexRecord record = trees.index().record(item.inode());
        return record != null && trees.entry(record.id()) == null && trees.isUntouched(item);
    }

    /// Returns whether another file in the folder is about to be renamed to this name. That is the case if the
    /// catalog assigns the name to that file, and no local change prevents the rename.
    private boolean isClaimed(DiskName diskName) {
        Entry entry = trees.entryAt(diskName);
        IndexRecord record = entry == null || !diskName.equals(trees.target(entry))
                ? null
                : trees.index().main(entry.id());
        Item next = record == null ? null : trees.disk().item(record.inode());
        Item occupant = next == null ? null : trees.disk().at(diskName);
        return record != null
                && next != null
                && !next.diskName().equals(diskName)
                && (occupant == null || trees.isAlive(occupant) || mayTakeNameOf(next, occupant))
                && trees.isNameAgreed(next)
                && (!next.isRead() || next.content().equals(record.content()));
    }

    /// Plans to give the item the content and the attributes of the entry. The caller has checked that no user
    /// has edited the item.
    ///
    /// @param isGrown see [Step.Replace]
    void change(Item item, Entry to, boolean isGrown) {
        // If a user has renamed the file here, wait until the rename is committed. Otherwise the new revision
        // would be written under the old name.
        if (!trees.isNameAgreed(item) || !used.add(item.inode())) {
            return;
        }
        steps.add(Step.change(item, to, isGrown));
    }

    void remove(Item item) {
        removed.add(item);
    }

    /// Returns all steps in the order in which they have to run.
    ///
    /// Removals come last, deepest paths first. A directory is removed only if everything in it is removed too,
    /// so a new or ignored file is never deleted together with its directory. If another file is about to get the
    /// name of a deleted file, the deleted file is not removed yet, so that the two files can be exchanged.
    List<Step> steps() {
        rotate();
        addExchanges();
        Set<Inode> gone = new HashSet<>();
        removed.removeIf(item -> !Collections.disjoint(adopted, trees.above(item.diskName())));
        removed.sort(Comparator.comparingInt(
                        (Item one) -> trees.above(one.diskName()).size())
                .reversed());
        for (Item item : removed) {
            boolean isEmpty = !item.content().isDirectory() || trees.disk().holdsOnly(item.inode(), gone);
            if (isEmpty
                    && !used.contains(item.inode())
                    && !(isDeleted(item) && (isClaimed(item.diskName()) || isInClaimed(item)))) {
                gone.add(item.inode());
                steps.add(new Step.Remove(item));
            }
        }
        return steps;
    }

    /// Puts the exchanges first, and hands each of them the moves that it carries.
    private void addExchanges() {
        Map<Inode, List<Step.Move>> leaving = new HashMap<>();
        for (Step step : exchanges.isEmpty() ? List.<Step>of() : steps) {
            if (step instanceof Step.Move move && mayBeCarried(move)) {
                trees.above(move.item().diskName())
                        .forEach(directory -> leaving.computeIfAbsent(directory, _ -> new ArrayList<>())
                                .add(move));
            }
        }
        Set<Step> taken = new HashSet<>();
        exchanges.replaceAll(exchange -> new Step.Exchange(
                exchange.item(),
                exchange.other(),
                exchange.isOtherDeleted(),
                Stream.concat(
                                movesBetween(exchange.item(), exchange.other(), leaving),
                                movesBetween(exchange.other(), exchange.item(), leaving))
                        .filter(taken::add)
                        .toList()));
        steps.removeIf(taken::contains);
        steps.addAll(0, exchanges);
    }

    /// In an ordered directory, each rename has to wait for its turn.
    private boolean mayBeCarried(Step.Move move) {
        Entry entry = trees.entryAt(move.to());
        return entry != null
                && entry.content().isDirectory()
                && entry.name().equals(move.item().diskName().name())
                && !placement.isInOrderedDirectory(entry);
    }

    private Stream<Step.Move> movesBetween(Item from, Item to, Map<Inode, List<Step.Move>> leaving) {
        return leaving.getOrDefault(from.inode(), List.of()).stream().filter(move -> trees.isWithin(move.to(), to));
    }

    /// Returns whether removing a deleted file has to wait, because a directory above the file is about to be
    /// exchanged with another directory. Waiting ensures that programs never see the old directory half empty.
    ///
    /// A file that is in the way of a new entry does not wait, because the exchange needs that entry to exist.
    private boolean isInClaimed(Item item) {
        return trees.entryAt(item.diskName()) == null
                && claimedDirectories.computeIfAbsent(item.diskName().directory(), _ -> {
                    List<Item> above = trees.above(item.diskName()).stream()
                            .map(trees.disk()::item)
                            .filter(Objects::nonNull)
                            .toList();
                    return above.stream().anyMatch(this::isToBeExchanged)
                            && above.stream().noneMatch(this::isInTheWay);
                });
    }

    private boolean isToBeExchanged(Item directory) {
        return isClaimed(directory.diskName()) && (trees.isAlive(directory) || isDeleted(directory));
    }

    private boolean isInTheWay(Item directory) {
        return isDeleted(directory) && trees.entryAt(directory.diskName()) != null && !isClaimed(directory.diskName());
    }

    /// Plans to rename the item to a temporary name in the directory that contains `beside`.
    ///
    /// @param beside the file that occupies the name that another entry needs
    /// @return whether a step was added
    private boolean setAside(Item item, Item beside) {
        IndexRecord record = trees.index().record(item.inode());
        Inode directory = beside.diskName().directory();
        return record != null
                && !(isAside(item) && item.diskName().directory().equals(directory))
                && used.add(item.inode())
                && steps.add(new Step.SetAside(item, directory));
    }
}
