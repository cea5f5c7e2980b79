package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.reconcile.Item;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The state of the folder according to the latest scans. The state is represented as the folder index plus the
/// differences from that index. Only the differences are in memory. If very many files are missing, the list of
/// missing files is spilled to disk. Only the control loop uses this class.
public final class Observation implements Disk {
    private static final int DEPTH_MAX = 4096;
    private static final int PRESENT_MAX = 1024;
    /// The estimated heap bytes of one change in all stages from its scan to its commit, without names and content.
    private static final int CHANGE_BYTES = 1400;

    private final FolderIndex index;
    private final Consumer<Inode> changed;
    private final HeapBounds bounds;
    private final Map<Inode, Item> differing = new HashMap<>();
    private final Map<DiskName, Inode> names = new HashMap<>();
    private final Map<Inode, Set<Inode>> byDirectory = new HashMap<>();
    /// The files that have an index record but were not found at their last known name.
    private final SpillingSet<Inode> missing;
    /// Caches the paths of the directories that are known to exist, together with all their ancestors.
    private final Map<Inode, RelativePath> present = new HashMap<>();
    /// The files that are kept on disk although a commit has deleted their catalog entries. A file stays in this
    /// set until it is committed as a new entry.
    private final Set<Inode> survivors = new HashSet<>();

    private long presentAtChange;
    private boolean isComplete;
    private boolean areRenamesKnown;
    private boolean hasMissed;
    private Pressure pressure = Pressure.NONE;
    private long heapBytes;
    private long changes;

    /// @param changed receives every file that may differ from the folder index or the catalog
    public Observation(FolderIndex index, Consumer<Inode> changed, HeapBounds bounds) {
        this.index = index;
        this.changed = changed;
        this.bounds = bounds;
        this.missing = bounds.inodes();
    }

    public HeapBounds bounds() {
        return bounds;
    }

    // --- reading ---

    @Override
    public @Nullable Item item(Inode inode) {
        Item seen = differing.get(inode);
        if (seen != null) {
            return isGone(seen.diskName().directory()) ? null : seen;
        }
        IndexRecord record = missing.contains(inode) ? null : index.record(inode);
        return record == null || isGone(record.diskName().directory()) ? null : Item.of(record);
    }

    /// Like [#item], but does not check whether the directories above the file still exist.
    private @Nullable Item seen(Inode inode) {
        Item seen = differing.get(inode);
        IndexRecord record = seen != null || missing.contains(inode) ? null : index.record(inode);
        return record == null ? seen : Item.of(record);
    }

    /// Returns whether the directory or one of its ancestors is missing. While rename events are still
    /// unprocessed, two directories may seem to contain each other. The directories in such a cycle count as
    /// missing.
    private boolean isGone(Inode directory) {
        return pathOf(directory) == null;
    }

    private @Nullable RelativePath pathOf(Inode directory) {
        if (presentAtChange != index.directoryChanges() || present.size() > PRESENT_MAX) {
            presentAtChange = index.directoryChanges();
            present.clear();
        }
        RelativePath path = cachedPath(directory);
        if (path != null) {
            return path;
        }
        Deque<Item> way = new ArrayDeque<>();
        for (Inode at = directory; path == null; path = cachedPath(at)) {
            Item seen = seen(at);
            if (seen == null || way.size() == DEPTH_MAX) {
                return null;
            }
            way.push(seen);
            at = seen.diskName().directory();
        }
        for (Item next : way) {
            path = path.child(next.diskName().name());
            present.put(next.inode(), path);
        }
        return path;
    }

    private @Nullable RelativePath cachedPath(Inode directory) {
        return directory.equals(Inode.ROOT) ? RelativePath.ROOT : present.get(directory);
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
        index.filesBelow(directory, file -> {
            if (!files.contains(file) && !isDiffering(file)) {
                isOnly.set(false);
            }
            return isOnly.get();
        });
        return isOnly.get();
    }

    @Override
    public @Nullable RelativePath path(DiskName diskName) {
        RelativePath directory = pathOf(diskName.directory());
        return directory == null ? null : directory.child(diskName.name());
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
    public Pressure pressure() {
        return pressure;
    }

    public void setPressure(Pressure now) {
        pressure = now;
    }

    public long heapBytes() {
        return heapBytes;
    }

    public void checkInvariants() {
        Invariant.check(
                heapBytes
                        == differing.values().stream()
                                .mapToLong(Observation::heapBytes)
                                .sum(),
                "the changed files are counted",
                heapBytes);
    }

    private static int heapBytes(Item item) {
        return CHANGE_BYTES + IndexRecord.variableHeapBytes(item.diskName().name(), item.content(), item.attributes());
    }

    /// Returns the number of files that are new or differ from their index record.
    public int items() {
        return differing.size();
    }

    /// Records how far the scan has progressed: whether all renames have been seen ([#areRenamesKnown]), and
    /// whether all changes have been scanned ([#isComplete]).
    ///
    /// @return whether either value has changed from false to true
    public boolean setKnown(boolean areRenames, boolean isEverything) {
        boolean isMore = (areRenames && !areRenamesKnown) || (isEverything && !isComplete);
        areRenamesKnown = areRenames;
        isComplete = isEverything;
        return isMore;
    }

    /// Returns the files in a directory that are new or differ from their index record.
    public List<Inode> differingIn(Inode directory) {
        return List.copyOf(byDirectory.getOrDefault(directory, Set.of()));
    }

    public boolean isRecordedDirectory(Inode inode) {
        IndexRecord record = index.record(inode);
        return record != null && record.content().isDirectory();
    }

    /// Returns whether another replicated directory has taken this directory's name, and contains new files that
    /// are not committed yet.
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

    /// Returns the files that differ from the index, including missing files. The result is complete only if
    /// [#areAllListed] returns true.
    public Set<Inode> differing() {
        Set<Inode> all = new HashSet<>(differing.keySet());
        all.addAll(missing.after(null, bounds.filesMax()));
        return all;
    }

    public boolean isAnyDiffering() {
        return !differing.isEmpty() || !missing.isEmpty();
    }

    /// Returns a counter that increases whenever a scan finds a difference from the folder index.
    public long changes() {
        return changes;
    }

    public boolean areAllListed() {
        return missing.size() <= bounds.filesMax();
    }

    /// Returns whether the item is still the latest scan result for a changed file.
    @SuppressWarnings("ReferenceEquality") // an equal item may come from a later scan
    public boolean isLatest(Item item) {
        return differing.get(item.inode()) == item && !isGone(item.diskName().directory());
    }

    /// Returns whether a scan has found the file missing. Can be called on any thread.
    public boolean isMissing(Inode inode) {
        return missing.contains(inode);
    }

    /// Returns whether any file was found missing or renamed since the last call.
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

    /// Returns the file that the folder index has at a path, even if the file has been moved since. Returns null
    /// if the index has no file at that path.
    public @Nullable Inode recordedAt(RelativePath path) {
        IndexRecord record = index.at(path);
        return record != null ? record.inode() : path.isRoot() ? Inode.ROOT : null;
    }

    /// Returns whether a file that is in the folder index is missing on disk, by itself or together with an
    /// ancestor directory.
    public boolean isLost(Inode inode) {
        return index.record(inode) != null && item(inode) == null;
    }

    // --- changing ---

    /// Records that a scan has found a file. If another file had the same name before, the other file counts as
    /// missing until it is found elsewhere.
    public void see(Item item) {
        Item before = at(item.diskName());
        if (before != null && !before.inode().equals(item.inode())) {
            miss(before.inode());
        }
        forget(item.inode());
        missing.remove(item.inode());
        IndexRecord record = index.record(item.inode());
        if (record == null || !item.isAs(record)) {
            // Report a rename in the same way as a missing file, because the inotify queue has to be flushed
            // in both cases. Another file may have taken the old name.
            hasMissed |= record != null && !record.diskName().equals(item.diskName());
            changes++;
            differing.put(item.inode(), item);
            heapBytes += heapBytes(item);
            names.put(item.diskName(), item.inode());
            byDirectory
                    .computeIfAbsent(item.diskName().directory(), _ -> new LinkedHashSet<>())
                    .add(item.inode());
            changed.accept(item.inode());
        } else if (before == null || !before.inode().equals(item.inode())) {
            // The index may have mapped this name to another file in the meantime, so restore the mapping.
            index.put(record);
        }
    }

    /// Discards the scan result of a file, as if its path had not been scanned yet.
    ///
    /// @return false if the result has to be kept, because a rename or another result depends on it, or because the
    ///     stat data would not reveal the change again
    public boolean unsee(Item item) {
        Inode inode = item.inode();
        IndexRecord record = index.record(inode);
        IndexRecord replaced = record == null ? index.at(item.diskName()) : null;
        boolean isRepeatable = record != null
                ? record.equals(index.at(item.diskName()))
                        && record.intent().isEmpty()
                        && !item.stamp().isUnchangedSince(record.stamp())
                : replaced == null
                        || (missing.contains(replaced.inode())
                                && !replaced.content().isDirectory()
                                && !item.content().isDirectory());
        if (!isRepeatable || byDirectory.containsKey(inode) || survivors.contains(inode) || !forget(inode)) {
            return false;
        }
        if (replaced != null) {
            missing.remove(replaced.inode());
        }
        return true;
    }

    /// Records that a file was not found under its last known name.
    public void miss(Inode inode) {
        // Mark a previously scanned file as missing even if it is not in the folder index, because it may be
        // added to the index soon.
        if (forget(inode) || index.record(inode) != null) {
            changes++;
            hasMissed |= missing.add(inode);
            changed.accept(inode);
        }
    }

    /// Compares the scan result of a file with the folder index again. Call this after the file's index record
    /// was written, because the record may now match the scan result.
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

    /// Removes the index record of a file. If the file is still in the folder, it counts as a new file from now
    /// on.
    public void removeRecord(Inode inode) {
        Item now = item(inode);
        index.removeLater(inode);
        if (now == null) {
            refresh(inode);
        } else {
            see(now);
        }
    }

    /// Records that a file stays on disk although a commit has deleted its catalog entry. That happens if a user
    /// has changed or moved the file on this node.
    public void addSurvivor(Inode file) {
        survivors.add(file);
    }

    /// Returns the files that were kept on disk although a commit deleted their catalog entries (see
    /// [#addSurvivor]). Some of the files may have been committed as new entries since.
    public Set<Inode> survivors() {
        return Collections.unmodifiableSet(survivors);
    }

    public void dropCommittedSurvivors() {
        survivors.removeIf(file -> !isDiffering(file));
    }

    /// Forgets that a file differs from the folder index. Call this after this node has removed the file, or has
    /// recorded the file's current state in the index.
    public void settle(Inode inode) {
        forget(inode);
        missing.remove(inode);
    }

    /// Removes the scan result of a file, and returns whether a result existed. Also invalidates the cache of
    /// existing directories, because every update of a scan result passes through this method.
    private boolean forget(Inode inode) {
        if (present.containsKey(inode)) {
            present.clear();
        }
        Item seen = differing.remove(inode);
        if (seen == null) {
            return false;
        }
        names.remove(seen.diskName(), inode);
        heapBytes -= heapBytes(seen);
        Set<Inode> others = byDirectory.get(seen.diskName().directory());
        if (others != null && others.remove(inode) && others.isEmpty()) {
            byDirectory.remove(seen.diskName().directory());
        }
        return true;
    }
}
