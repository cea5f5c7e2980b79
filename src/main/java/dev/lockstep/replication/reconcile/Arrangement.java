package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The steps that make the folder match the catalog, ordered so that each name is free when a step needs it.
///
/// A plan renames each file at most once; the next plan starts from the result. No cycle blocks: of directories
/// that are to move into each other the innermost can move, and in any other cycle one file is set aside.
///
/// Names are exchanged, so that none is ever missing. The files of a [dev.lockstep.base.model.naming.Rotation] are
/// renamed from the
/// free end of their chain instead, as on their own node: a follower would read each file that passes through the
/// log's name.
final class Arrangement {
    private final Trees trees;
    private final List<Step> steps = new ArrayList<>();

    /// Before the other steps: a directory has its new name before a part of the old one is carried over.
    private final List<Step> exchanges = new ArrayList<>();

    /// Rotated files by their next name.
    private final Map<DiskName, Item> rotated = new LinkedHashMap<>();

    private final List<Item> removed = new ArrayList<>();
    private final Set<Inode> used = new HashSet<>();
    private final Map<Inode, Boolean> claimedDirectories = new HashMap<>();

    Arrangement(Trees trees) {
        this.trees = trees;
    }

    /// Creates the entry's file, unless this node has proposed one of that name. A user may have deleted it since:
    /// the outcome says whether it was this entry.
    void place(Entry entry) {
        DiskName target = trees.target(entry);
        Item occupant = target == null ? null : trees.disk().at(target);
        if (target != null && occupant == null && !trees.undecided().contains(target)) {
            steps.add(new Step.Create(entry, target));
            return;
        }

        if (occupant != null && trees.isUntouched(occupant) && trees.isAlive(occupant) && !trees.isRotated(occupant)) {
            // It may belong inside the directory that is to take its name, and could not move before.
            setAside(occupant, occupant);
        }
    }

    void move(Item item, DiskName target) {
        if (!trees.isRotated(item) || rotated.putIfAbsent(target, item) != null) {
            rename(item, target);
        }
    }

    /// Exchanges the item with a file that has the target name. A file that is to be removed is then removed under the
    /// other name.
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
            if (trees.isPlaceAgreed(occupant)) {
                setAside(item, occupant);
            }
        } else if (trees.isUntouched(occupant)
                && (trees.isAlive(occupant) || (isDeleted(occupant) && mayTakeNameOf(item, occupant)))
                && used.add(occupant.inode())) {
            used.add(item.inode());
            exchanges.add(new Step.Exchange(item, occupant, !trees.isAlive(occupant)));
        }
    }

    /// A chain that ends at a rotated file which has yet to grow waits for it.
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

    /// Moves the last file of a chain. If it is to replace a deleted one, it is exchanged with that from aside.
    ///
    /// @return whether its name is free after this plan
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

    /// A deleted directory comes back if a program saves a file in it, and must not do so under a reserved name.
    private boolean mayTakeNameOf(Item item, Item occupant) {
        return !(occupant.content().isDirectory() && isAside(item));
    }

    private boolean isAside(Item item) {
        IndexRecord record = trees.index().record(item.inode());
        return record != null && item.diskName().isAside(record.id());
    }

    private boolean isDeleted(Item item) {
        IndexRecord record = trees.index().record(item.inode());
        return record != null && trees.entry(record.id()) == null && trees.isUntouched(item);
    }

    /// Whether another file of this folder belongs under the name.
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
                && (occupant == null || mayTakeNameOf(next, occupant))
                && trees.isPlaceAgreed(next)
                && (!next.isRead() || next.content().equals(record.content()));
    }

    /// @param isGrown see [Step.Replace]
    void change(Item item, Entry to, boolean isGrown) {
        // A rename by a user is committed first: the replacement would get the old name.
        if (!trees.isPlaceAgreed(item) || !used.add(item.inode())) {
            return;
        }
        // Setting attributes would change the file's other hard links, too: a copy replaces this one.
        boolean isSame = item.content().equals(to.content()) && item.inode().name() == 0;
        steps.add(isSame ? new Step.SetAttributes(item, to.attributes()) : new Step.Replace(item, to, isGrown));
    }

    void remove(Item item) {
        removed.add(item);
    }

    /// Removes a directory after its files, and only if nothing else is in it.
    List<Step> steps() {
        rotate();
        steps.addAll(0, exchanges);
        Set<Inode> gone = new HashSet<>();
        List<Item> leaving = new ArrayList<>();
        removed.sort(Comparator.comparingInt(
                        (Item one) -> trees.above(one.diskName()).size())
                .reversed());
        for (Item item : removed) {
            boolean isEmpty = !item.content().isDirectory() || trees.disk().holdsOnly(item.inode(), gone);
            if (isEmpty
                    && !used.contains(item.inode())
                    && !(isDeleted(item) && (isClaimed(item.diskName()) || isInClaimed(item)))) {
                gone.add(item.inode());
                leaving.add(item);
            }
        }
        Map<Inode, List<Step.Remove>> byTop = new LinkedHashMap<>();
        for (Item item : leaving) {
            Inode top = item.inode();
            for (Inode above : trees.above(item.diskName())) {
                top = gone.contains(above) ? above : top;
            }
            byTop.computeIfAbsent(top, _ -> new ArrayList<>()).add(new Step.Remove(item));
        }
        byTop.values().forEach(tree -> steps.add(tree.size() == 1 ? tree.getFirst() : new Step.RemoveTree(tree)));
        return steps;
    }

    /// Whether a directory above is about to be exchanged with another one. It keeps its files until then, except for
    /// those in the way of a new entry: the exchange waits for that entry.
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

    /// @param beside has the contested name
    private boolean setAside(Item item, Item beside) {
        IndexRecord record = trees.index().record(item.inode());
        Inode directory = beside.diskName().directory();
        return record != null
                && !(isAside(item) && item.diskName().directory().equals(directory))
                && used.add(item.inode())
                && steps.add(new Step.SetAside(item, directory));
    }
}
