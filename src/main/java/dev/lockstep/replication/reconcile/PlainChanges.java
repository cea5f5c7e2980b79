package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Decides whether a committed or local change is *plain*: it creates, edits or deletes an entry, or changes its
/// attributes, and nothing else is pending for that entry, its name or the directories above it. [Reconciler] would
/// plan a single step for such a change, so that step can run without a plan.
///
/// An instance remembers what it has found out about directories. It is valid until the next scan or plan. Apart
/// from creations, the folder must not be changed between two calls with the same view of the catalog.
public final class PlainChanges {
    /// A deletion of up to this many entries fits into one proposal. A plan proposes such a tree as a whole.
    public static final int SMALL_DELETION_MAX = 4 * Proposal.GROUP_MAX;

    private final Reconciler.Folder folder;
    private final Map<Inode, Boolean> restingDirectories = new HashMap<>();

    /// The results of [#areDirectoriesAtRestOrDeleted], by directory.
    private final Map<Inode, Boolean> deletedDirectories = new HashMap<>();

    private @Nullable Trees lastTrees;
    private @Nullable ProposedChanges lastProposed;

    public PlainChanges(Reconciler.Folder folder) {
        this.folder = folder;
    }

    /// Returns the step that places a change, or empty if the change is not plain.
    ///
    /// @param entry the entry after the change; null if it was deleted
    public Optional<Step> stepFor(Catalog.View catalog, EntryId id, @Nullable Entry entry) {
        Trees trees = trees(catalog);
        DiskName target = entry == null ? null : trees.target(entry);
        List<IndexRecord> records = folder.index().of(id);
        if (records.isEmpty()) {
            return entry != null && target != null && isFree(trees, target)
                    ? Optional.of(new Step.Create(entry, target))
                    : Optional.empty();
        }
        IndexRecord record = records.getFirst();
        Item item = folder.disk().item(record.inode());
        if (records.size() > 1 || item == null || !item.isAs(record) || !isAtRest(trees, record)) {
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

    /// Returns the proposal for a new or changed item, or empty if the change is not plain.
    public Optional<Step.ProposedChange> proposalFor(Catalog.View catalog, Item item) {
        if (!item.isRead() || item.isOpen() || !item.kind().isContentInFile()) {
            return Optional.empty();
        }
        Trees trees = trees(catalog);
        IndexRecord record = folder.index().record(item.inode());
        if (record == null) {
            return isNew(trees, item) ? Optional.of(proposed(trees).creation(item)) : Optional.empty();
        }
        if (!isOnlyChangedHere(trees, record, item)) {
            return Optional.empty();
        }
        if (!item.content().equals(record.content())) {
            return Optional.of(proposed(trees).edit(record, item));
        }
        return item.attributes().equals(record.attributes())
                ? Optional.empty()
                : Optional.of(ProposedChanges.attributes(record, item));
    }

    /// Returns the proposal for a missing entry, or empty if its deletion is not plain. Only a complete scan tells a
    /// deletion from a rename.
    ///
    /// @param record if it is a directory, the caller has to know that the entries in it are deleted
    public Optional<Step.ProposedChange> deletionOf(Catalog.View catalog, IndexRecord record) {
        Trees trees = trees(catalog);
        boolean isPlain = folder.disk().isComplete()
                && !(record.content() instanceof Content.Symlink)
                && isDeletedInPlace(trees, record)
                && folder.index().of(record.id()).size() == 1
                && folder.kinds().neighbourOf(catalog, record) == KindMerge.Neighbour.UNRELATED
                && areDirectoriesAtRestOrDeleted(trees, record);
        return isPlain ? Optional.of(proposed(trees).deletion(record)) : Optional.empty();
    }

    /// Returns whether the entry is gone, nothing has taken its name, and no other change of it is pending.
    private boolean isDeletedInPlace(Trees trees, IndexRecord record) {
        Entry entry = record.isOrdinary()
                        && folder.disk().item(record.inode()) == null
                        && folder.disk().at(record.diskName()) == null
                        && !folder.undecided().contains(record.inode())
                        && !folder.undecided().contains(record.diskName())
                ? trees.entry(record.id())
                : null;
        return entry != null && UpToDate.isRecorded(record, entry, folder.index()::main);
    }

    private boolean areDirectoriesAtRestOrDeleted(Trees trees, IndexRecord file) {
        return deletedDirectories.computeIfAbsent(file.diskName().directory(), _ -> {
            List<IndexRecord> gone = trees.goneAbove(file).toList();
            return trees.isReachable(file.diskName())
                    && gone.stream().allMatch(directory -> isDeletedInPlace(trees, directory))
                    && areDirectoriesAtRest(trees, (gone.isEmpty() ? file : gone.getFirst()).diskName());
        });
    }

    /// Returns the steps that turn each of the files into an edit if it is new and was saved over a replicated
    /// file. Returns no steps if any of the replacements needs a plan.
    public List<Step.Rebase> replacements(Catalog.View catalog, Set<Inode> files) {
        SavedOver savedOver = new SavedOver(trees(catalog));
        List<Step.Rebase> steps = savedOver.steps(files);
        return steps.stream()
                        .allMatch(one ->
                                savedOver.isOfNewFile(one) && folder.disk().item(one.instead()) == null)
                ? steps
                : List.of();
    }

    private Trees trees(Catalog.View catalog) {
        if (lastTrees == null || !lastTrees.catalog().equals(catalog)) {
            lastTrees = new Trees(
                    catalog, new HashMap<>(), folder.index(), folder.disk(), folder.undecided(), folder.generated());
            lastProposed = null;
        }
        return lastTrees;
    }

    private ProposedChanges proposed(Trees trees) {
        if (lastProposed == null) {
            lastProposed = new ProposedChanges(trees);
        }
        return lastProposed;
    }

    private boolean isNew(Trees trees, Item item) {
        return !(item.content() instanceof Content.Symlink)
                && item.inode().name() == 0
                && !folder.undecided().contains(item.inode())
                && isUnused(trees, item.diskName())
                && trees.entryAt(item.diskName()) == null;
    }

    /// Returns whether the file has kept its name, and the catalog has no change that the folder index lacks.
    private boolean isOnlyChangedHere(Trees trees, IndexRecord record, Item item) {
        boolean isInPlace = item.diskName().equals(record.diskName()) && !(item.content() instanceof Content.Symlink);
        Entry entry = isInPlace ? recordedEntry(trees, record) : null;
        return entry != null
                && folder.kinds().merge(trees.catalog(), record, item, entry).equals(new KindMerge.Merge.From(record));
    }

    /// Returns the file's entry, if the file is at rest and the folder index has all changes of the entry.
    private @Nullable Entry recordedEntry(Trees trees, IndexRecord record) {
        Entry entry = isAtRest(trees, record) ? trees.entry(record.id()) : null;
        return entry != null && UpToDate.isRecorded(record, entry, folder.index()::main) ? entry : null;
    }

    private boolean isFree(Trees trees, DiskName name) {
        return folder.disk().at(name) == null && isUnused(trees, name);
    }

    private boolean isUnused(Trees trees, DiskName name) {
        return folder.index().at(name) == null
                && !folder.undecided().contains(name)
                && areDirectoriesAtRest(trees, name);
    }

    /// Returns whether the file is an ordinary one, and no proposal is pending for it or for the directories above
    /// it.
    private boolean isAtRest(Trees trees, IndexRecord record) {
        return record.isOrdinary()
                && !folder.undecided().contains(record.inode())
                && folder.kinds().neighbourOf(trees.catalog(), record) == KindMerge.Neighbour.UNRELATED
                && areDirectoriesAtRest(trees, record.diskName());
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
        boolean areAtRest = trees.isReachable(name);
        for (Inode directory : trees.above(name).reversed()) {
            known = restingDirectories.get(directory);
            areAtRest = areAtRest && (known == null ? isInItsPlace(trees, directory) : known);
            restingDirectories.put(directory, areAtRest);
        }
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
