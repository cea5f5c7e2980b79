package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Decides whether a committed change is *plain*: it creates, edits or deletes an entry, or changes its attributes, and
/// nothing else is pending for that entry, its name or the directories above it. [Reconciler] would plan a single step
/// for such a change, so that step can run without a plan.
///
/// An instance remembers what it has found out about directories. It is valid until the next scan or plan.
public final class PlainChanges {
    private final Reconciler.Folder folder;
    private final Map<Inode, Boolean> restingDirectories = new HashMap<>();

    public PlainChanges(Reconciler.Folder folder) {
        this.folder = folder;
    }

    /// Returns the step that places a change, or empty if the change is not plain.
    ///
    /// @param entry the entry after the change; null if it was deleted
    public Optional<Step> stepFor(Catalog.View catalog, EntryId id, @Nullable Entry entry) {
        Trees trees = new Trees(
                catalog, new HashMap<>(), folder.index(), folder.disk(), folder.undecided(), folder.generated());
        DiskName target = entry == null ? null : trees.target(entry);
        List<IndexRecord> records = folder.index().of(id);
        if (records.isEmpty()) {
            return entry != null && target != null && isFree(trees, target)
                    ? Optional.of(new Step.Create(entry, target))
                    : Optional.empty();
        }
        IndexRecord record = records.getFirst();
        Item item = folder.disk().item(record.inode());
        if (records.size() > 1 || item == null || !isAtRest(trees, record, item)) {
            return Optional.empty();
        }
        if (entry == null) {
            return isRemovable(trees, id, item) ? Optional.of(new Step.Remove(item)) : Optional.empty();
        }
        boolean isChanged =
                !item.content().equals(entry.content()) || !item.attributes().equals(entry.attributes());
        return isChanged && item.diskName().equals(target)
                ? Optional.of(Step.change(item, entry, trees.isGrown(record, entry)))
                : Optional.empty();
    }

    private boolean isFree(Trees trees, DiskName name) {
        return folder.index().at(name) == null
                && folder.disk().at(name) == null
                && !folder.undecided().contains(name)
                && areDirectoriesAtRest(trees, name);
    }

    /// Returns whether the file is a plain one with a single name, and has been unchanged since it was placed or
    /// committed.
    private boolean isAtRest(Trees trees, IndexRecord record, Item item) {
        return item.isAs(record)
                && !folder.undecided().contains(item.inode())
                && !record.isSpare()
                && !record.revision().equals(Revision.NONE)
                && !record.revision().equals(Revision.OUTDATED)
                && record.writer().equals(Writer.NONE)
                && record.kind().equals(FileKind.PLAIN)
                && record.inode().name() == 0
                && folder.kinds().neighbourOf(trees.catalog(), record) == KindMerge.Neighbour.UNRELATED
                && areDirectoriesAtRest(trees, item.diskName());
    }

    private boolean isRemovable(Trees trees, EntryId id, Item item) {
        return trees.entryAt(item.diskName()) == null
                && !trees.catalog().isReleased(id)
                && (!item.content().isDirectory() || folder.disk().holdsOnly(item.inode(), Set.of()));
    }

    /// Returns whether no directory above the name is being renamed or replaced, neither here nor in the catalog.
    private boolean areDirectoriesAtRest(Trees trees, DiskName name) {
        Boolean known = restingDirectories.get(name.directory());
        if (known != null) {
            return known;
        }
        boolean areAtRest = trees.above(name).stream()
                .allMatch(one -> restingDirectories.getOrDefault(one, false) || isInItsPlace(trees, one));
        restingDirectories.put(name.directory(), areAtRest);
        return areAtRest;
    }

    private boolean isInItsPlace(Trees trees, Inode directory) {
        Item item = folder.disk().item(directory);
        IndexRecord record = folder.index().record(directory);
        if (item == null || record == null) {
            return directory.equals(Inode.ROOT);
        }
        Entry entry = trees.entry(record.id());
        return !record.isSpare()
                && trees.isNameAgreed(item)
                && (entry == null
                        ? trees.entryAt(item.diskName()) == null
                        : item.diskName().equals(trees.target(entry)));
    }
}
