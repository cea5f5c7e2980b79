package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.reconcile.Item;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The folder as observed: the index, and the differences from it. Only the differences are in memory, and
/// of the missing files only a bounded number. Owned by the control loop.
public final class Observation implements Disk {
    private static final int DEPTH_MAX = 4096;
    private static final int PRESENT_MAX = 1024;

    private final FolderIndex index;
    private final Set<Inode> dirty;
    private final HeapBounds bounds;
    private final Map<Inode, Item> differing = new HashMap<>();
    private final Map<DiskName, Inode> names = new HashMap<>();
    private final Map<Inode, Set<Inode>> byDirectory = new HashMap<>();
    /// Recorded files that were not found where they had been.
    private final SpillingSet<Inode> missing;
    /// Directories that are known to exist, with all above them.
    private final Set<Inode> present = new HashSet<>();
    /// Files that have outlived their entries, until they are committed as new ones.
    private final Set<Inode> survivors = new HashSet<>();

    private long presentAtChange;
    private boolean isComplete;
    private boolean areRenamesKnown;
    private boolean hasMissed;
    private boolean isOverfull;
    private long changes;

    /// @param dirty takes every file that may differ from index or catalog
    public Observation(FolderIndex index, Set<Inode> dirty, HeapBounds bounds) {
        this.index = index;
        this.dirty = dirty;
        this.bounds = bounds;
        this.missing = bounds.inodes();
    }

    public HeapBounds bounds() {
        return bounds;
    }

    // --- reading ---

    @Override
    public @Nullable Item item(Inode inode) {
        Item seen = seen(inode);
        return seen == null || isGone(seen.diskName().directory()) ? null : seen;
    }

    /// Does not check the directories above.
    private @Nullable Item seen(Inode inode) {
        Item seen = differing.get(inode);
        IndexRecord record = seen != null || missing.contains(inode) ? null : index.record(inode);
        return record == null ? seen : Item.of(record);
    }

    /// Until all events are handled, directories may seem to contain each other. Such a cycle counts as gone.
    private boolean isGone(Inode directory) {
        if (presentAtChange != index.directoryChanges() || present.size() > PRESENT_MAX) {
            presentAtChange = index.directoryChanges();
            present.clear();
        }
        if (present.contains(directory)) {
            return false;
        }
        List<Inode> way = new ArrayList<>();
        for (Inode at = directory; !at.equals(Inode.ROOT); ) {
            Item seen = seen(at);
            if (seen == null || way.size() == DEPTH_MAX) {
                return true;
            }
            way.add(at);
            at = seen.diskName().directory();
        }
        present.addAll(way);
        return false;
    }

    @Override
    public @Nullable Item at(DiskName diskName) {
        Inode seen = names.get(diskName);
        if (seen != null) {
            return item(seen);
        }
        IndexRecord record = index.at(diskName);
        return record == null || differing.containsKey(record.inode()) ? null : item(record.inode());
    }

    @Override
    public boolean holdsOnly(Inode directory, Set<Inode> files) {
        AtomicBoolean isOnly = new AtomicBoolean(files.containsAll(byDirectory.getOrDefault(directory, Set.of())));
        index.below(directory, record -> {
            if (!files.contains(record.inode()) && !isDiffering(record.inode())) {
                isOnly.set(false);
            }
            return isOnly.get();
        });
        return isOnly.get();
    }

    @Override
    public @Nullable RelativePath path(DiskName diskName) {
        List<Name> names = new ArrayList<>(List.of(diskName.name()));
        for (Inode directory = diskName.directory(); !directory.equals(Inode.ROOT); ) {
            Item item = item(directory);
            if (item == null || names.size() > DEPTH_MAX) {
                return null;
            }
            names.add(item.diskName().name());
            directory = item.diskName().directory();
        }
        return new RelativePath(names.reversed());
    }

    @Override
    public boolean isComplete() {
        return isComplete;
    }

    @Override
    public boolean areRenamesKnown() {
        return areRenamesKnown;
    }

    @Override
    public boolean isOverfull() {
        return isOverfull;
    }

    public void setOverfull(boolean isNow) {
        isOverfull = isNow;
    }

    /// The number of files that are new or differ from their record.
    public int items() {
        return differing.size();
    }

    /// Sets [#areRenamesKnown] and [#isComplete].
    ///
    /// @return whether more is known than before
    public boolean setKnown(boolean areRenames, boolean isEverything) {
        boolean isMore = (areRenames && !areRenamesKnown) || (isEverything && !isComplete);
        areRenamesKnown = areRenames;
        isComplete = isEverything;
        return isMore;
    }

    /// Files in a directory that differ from the index.
    public Set<Inode> differingIn(Inode directory) {
        return Set.copyOf(byDirectory.getOrDefault(directory, Set.of()));
    }

    public boolean isRecordedDirectory(Inode inode) {
        IndexRecord record = index.record(inode);
        return record != null && record.content().isDirectory();
    }

    /// Whether another replicated directory has taken the name of this one, and has files that the cluster lacks.
    public boolean hasIncompleteSuccessor(Inode directory) {
        IndexRecord record = index.record(directory);
        Item next = record == null ? null : at(record.diskName());
        return next != null
                && !next.inode().equals(directory)
                && isRecordedDirectory(next.inode())
                && differing.values().stream()
                        .anyMatch(item -> item.content() instanceof Content.File
                                && index.record(item.inode()) == null
                                && index.at(item.diskName()) == null
                                && isWithin(item, next.inode()));
    }

    private boolean isWithin(Item item, Inode directory) {
        Item at = item;
        for (int depth = 0; at != null && depth < DEPTH_MAX; depth++) {
            if (at.diskName().directory().equals(directory)) {
                return true;
            }
            at = seen(at.diskName().directory());
        }
        return false;
    }

    /// The known differences from the index, missing files included; all of them if [#areAllListed].
    public Set<Inode> differing() {
        Set<Inode> all = new HashSet<>(differing.keySet());
        all.addAll(missing.after(null, bounds.filesMax()));
        return all;
    }

    public boolean isAnyDiffering() {
        return !differing.isEmpty() || !missing.isEmpty();
    }

    /// Rises whenever a difference is observed.
    public long changes() {
        return changes;
    }

    public boolean areAllListed() {
        return missing.size() <= bounds.filesMax();
    }

    /// Whether the item is a difference that no scan has replaced since.
    @SuppressWarnings("ReferenceEquality")
    public // an equal item may be of a later scan
    boolean isLatest(Item item) {
        return differing.get(item.inode()) == item && !isGone(item.diskName().directory());
    }

    /// Any thread.
    public boolean isMissing(Inode inode) {
        return missing.contains(inode);
    }

    /// Whether a file was found missing or at another disk name since the last call.
    public boolean takeMissed() {
        boolean wasMissed = hasMissed;
        hasMissed = false;
        return wasMissed;
    }

    public Cursor<Inode> missing() {
        return missing.cursor();
    }

    public boolean isDiffering(Inode inode) {
        return differing.containsKey(inode) || missing.contains(inode);
    }

    /// The file that the index has at a path, even if it was moved since.
    ///
    /// @return null if the index has none there
    public @Nullable Inode recordedAt(RelativePath path) {
        IndexRecord record = index.at(path);
        return record != null ? record.inode() : path.isRoot() ? Inode.ROOT : null;
    }

    /// Whether a recorded file is missing, itself or with a directory above.
    public boolean isLost(Inode inode) {
        return index.record(inode) != null && item(inode) == null;
    }

    // --- changing ---

    /// A file was found at its disk name. Another one that was there before is missing until it is found elsewhere.
    public void see(Item item) {
        Item before = at(item.diskName());
        if (before != null && !before.inode().equals(item.inode())) {
            miss(before.inode());
        }
        forget(item.inode());
        missing.remove(item.inode());
        IndexRecord record = index.record(item.inode());
        if (record == null || !item.isAs(record)) {
            // Another file may have its old name.
            hasMissed |= record != null && !record.diskName().equals(item.diskName());
            changes++;
            differing.put(item.inode(), item);
            names.put(item.diskName(), item.inode());
            byDirectory
                    .computeIfAbsent(item.diskName().directory(), _ -> new LinkedHashSet<>())
                    .add(item.inode());
            dirty.add(item.inode());
        } else if (before == null || !before.inode().equals(item.inode())) {
            // Another file was recorded at the disk name meanwhile.
            index.put(record);
        }
    }

    /// The file was not found where it had been.
    public void miss(Inode inode) {
        // A file without a record may get one soon.
        if (forget(inode) || index.record(inode) != null) {
            changes++;
            hasMissed |= missing.add(inode);
            dirty.add(inode);
        }
    }

    /// Call this after a write to the index: the file may match its record now.
    public void refresh(Inode inode) {
        Item seen = differing.get(inode);
        IndexRecord record = index.record(inode);
        if (record == null) {
            missing.remove(inode);
            if (seen != null && isGone(seen.diskName().directory())) {
                forget(inode);
            }
        } else if (seen != null && seen.isAs(record)) {
            forget(inode);
        }
    }

    /// Removes a file from the index. If it is still in the folder, it counts as new.
    public void removeRecord(Inode inode) {
        Item now = item(inode);
        index.removeLater(inode);
        if (now == null) {
            refresh(inode);
        } else {
            see(now);
        }
    }

    /// A commit has deleted the entry of a file, which stays because it was changed or moved here.
    public void addSurvivor(Inode file) {
        survivors.add(file);
    }

    /// The files of [#addSurvivor]. Some may be committed again already.
    public Set<Inode> survivors() {
        return Collections.unmodifiableSet(survivors);
    }

    public void dropCommittedSurvivors() {
        survivors.removeIf(file -> !isDiffering(file));
    }

    /// This node has removed the file, or recorded its present state.
    public void settle(Inode inode) {
        forget(inode);
        missing.remove(inode);
    }

    /// Every change of a file's observation passes here.
    private boolean forget(Inode inode) {
        if (present.contains(inode)) {
            present.clear();
        }
        Item seen = differing.remove(inode);
        if (seen == null) {
            return false;
        }
        names.remove(seen.diskName(), inode);
        Set<Inode> others = byDirectory.get(seen.diskName().directory());
        if (others != null && others.remove(inode) && others.isEmpty()) {
            byDirectory.remove(seen.diskName().directory());
        }
        return true;
    }
}
