package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.DiscardedNames;
import dev.lockstep.base.model.naming.LockFiles;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Plans a three-way merge of the catalog (the state that the cluster has agreed on), the folder index (the base:
/// the last state that this folder and the catalog had in common) and the disk (the folder as last scanned).
///
/// The path, the content and the attributes of an entry are compared separately, by the same rules:
///
/// | disk compared with the base | disk compared with the catalog | decision |
/// |---|---|---|
/// | same | same | Nothing has changed. |
/// | same | different | Only the catalog has changed. Update the folder. |
/// | different | same | Both sides made the same change. Update the base. |
/// | different | different | A user changed the file here. Propose the change. |
///
/// This class never decides a conflict. A local edit is proposed together with its base revision. If another node
/// has edited the entry in the meantime, the catalog's `Rules` keep the later edit as a conflict copy.
///
/// No bytes are lost, for three reasons. First, a plan replaces or removes a file only if its content equals the
/// base, which means that no user has edited it. Second, a plan has no step for a file whose proposal is pending,
/// because the base of that file is unknown until the outcome arrives. Third, `Materializer` checks each file
/// again when it runs a step, because the scan may be out of date.
///
/// One plan does not have to finish the merge. If a decision is not safe yet, the plan leaves the file in the
/// [DirtySet], and a later plan compares the file again.
///
/// [Arrangement] orders the steps that change the folder, and [ProposalSteps] orders the changes to propose.
public final class Reconciler {
    private static final int DEPTH_MAX = 4096;
    /// When directories have disappeared from disk, one reconciliation plan compares at most this many of the
    /// files that they contained.
    private static final int BELOW_MAX = 2048;

    private final Trees trees;
    private final DirtySet dirty = new DirtySet();
    private final List<Step> records = new ArrayList<>();
    private final Arrangement arrangement;
    private final ProposalSteps proposals;
    private final Arrivals arrivals;
    private final Placement placement;
    private final KindMerge kinds;
    /// The catalog entries that have been matched with a file on disk, and therefore must not be created a second
    /// time.
    private final Set<EntryId> found = new HashSet<>();
    /// The log indexes of the commits that contain a postponed move. All other moves of the same commit are
    /// postponed too.
    private final Set<Long> awaitedCommits = new HashSet<>();

    /// How many files have been added to `dirty` so far because their directory has disappeared from disk.
    private int below;
    /// The missing files that count as deleted although the scan is not complete, see [Scope#due].
    private final Set<Inode> due = new HashSet<>();

    private Reconciler(Trees trees, Arrivals arrivals, Folder folder) {
        this.kinds = folder.kinds();
        this.trees = trees;
        this.arrivals = arrivals;
        this.placement = folder.placement();
        arrangement = new Arrangement(trees, placement);
        proposals = new ProposalSteps(trees);
    }

    /// The entries and files that may differ between catalog, folder index and disk. The reconciler keeps no
    /// state between two plans.
    ///
    /// @param entries the entries that a commit has changed
    /// @param files the files that have appeared, changed or disappeared on disk
    public record DirtySet(NavigableSet<EntryId> entries, NavigableSet<Inode> files) {
        public DirtySet() {
            this(new TreeSet<>(), new TreeSet<>());
        }
    }

    /// The result of one three-way merge.
    ///
    /// @param steps the steps, in the order in which they have to run
    /// @param left the entries and files on which catalog, folder index and disk do not agree yet
    /// @param isAwaiting whether a symlink or a move waits for other files, so that another plan may find more
    ///     steps once those files are written to the folder
    /// @param isPartial whether more files are missing from the disk than this plan has compared
    /// @param awaitingLater the symlinks that are waiting only for files that were committed after the symlink,
    ///     or for files that this plan does not know about
    /// @param withoutParent for each directory that the folder lacks, the entries to create in it as soon as it
    ///     exists
    /// @param entries the entries that this plan has read from the catalog; the value is empty for a deleted
    ///     entry
    public record Plan(
            List<Step> steps,
            DirtySet left,
            boolean isAwaiting,
            boolean isPartial,
            Set<EntryId> awaitingLater,
            Map<EntryId, List<Entry>> withoutParent,
            Map<EntryId, Optional<Entry>> entries) {
        /// Returns this plan without the steps that change the folder.
        public Plan withoutWrites() {
            List<Step> others = steps.stream()
                    .filter(step ->
                            step instanceof Step.Rebase || step instanceof Step.Forget || step instanceof Step.Propose)
                    .toList();
            return new Plan(others, left, isAwaiting, isPartial, awaitingLater, Map.of(), entries);
        }
    }

    /// Defines which of the changed entries and files one reconciliation plan compares, and summarizes the
    /// changes that are left for later plans.
    ///
    /// @param dirty the entries and files to compare
    /// @param held the files whose rename or deletion has to wait; changes that need their names have to wait too
    /// @param due the missing files whose deletion cannot wait for the end of the scan, see [Disk#areNamesDue]
    /// @param lacking the entries that may not be in the folder yet
    /// @param isMoreLacking whether the folder also lacks entries that `lacking` does not list; if so, every
    ///     symlink to a path in the folder waits
    /// @param isPartial whether more files are missing from the disk than `dirty` contains
    /// @param skipsDeletedTrees whether the files below missing directories are left to runs
    public record Scope(
            DirtySet dirty,
            Set<Inode> held,
            Set<Inode> due,
            Set<EntryId> lacking,
            boolean isMoreLacking,
            boolean isPartial,
            boolean skipsDeletedTrees) {}

    /// The inputs of a reconciliation that describe this node's folder.
    ///
    /// @param undecided the files that have a pending proposal
    /// @param path the absolute path of the folder
    public record Folder(
            FolderIndex index,
            Disk disk,
            ProposedFiles undecided,
            GeneratedFiles generated,
            Placement placement,
            KindMerge kinds,
            Bytes path) {}

    /// What the control loop knows about writing an entry to the folder.
    public interface Placement {
        /// Returns whether the entry is waiting for a program to close its file.
        boolean isOpen(EntryId id);

        /// Returns whether writing the entry has failed, and may fail indefinitely.
        boolean isFailing(EntryId id);

        boolean isInOrderedDirectory(Entry entry);
    }

    /// Compares catalog, folder index and disk within `scope`, and returns the steps that bring them closer
    /// together.
    ///
    /// @param catalog the current catalog. If the catalog contains a commit that this node proposed, the folder
    ///     index must already reflect that commit. Otherwise the proposed file would look like a new entry that
    ///     is missing from the folder.
    /// @param known a cache of catalog entries; the plan adds the entries that it reads
    public static Plan plan(Catalog.View catalog, Map<EntryId, Optional<Entry>> known, Folder folder, Scope scope) {
        DirtySet dirty = scope.dirty();
        Trees trees = new Trees(catalog, known, folder.index(), folder.disk(), folder.undecided(), folder.generated());
        Reconciler reconciler = new Reconciler(trees, new Arrivals(trees, scope, folder), folder);
        reconciler.below = scope.skipsDeletedTrees() ? BELOW_MAX : 0;
        reconciler.due.addAll(scope.due());
        scope.due().forEach(reconciler::add);
        dirty.entries().forEach(reconciler::add);
        dirty.files().forEach(reconciler::add);
        boolean isPartial = scope.isPartial() || reconciler.below >= BELOW_MAX;
        return new Plan(
                reconciler.plan(isPartial, scope.held()),
                reconciler.left(),
                reconciler.arrivals.isAnyAwaited(),
                isPartial,
                reconciler.arrivals.awaitingLater(),
                reconciler.arrangement.withoutParent(),
                known);
    }

    /// Returns whether an ancestor directory of the file was created or moved on this node, and that change is
    /// not committed yet. The file then counts as moved, and is kept even if another node deletes the file's
    /// entry.
    public static boolean isMovedAlong(FolderIndex index, Disk disk, Item file) {
        Item at = disk.item(file.diskName().directory());
        for (int depth = 0; at != null && depth < DEPTH_MAX; depth++) {
            IndexRecord record = index.record(at.inode());
            if (record == null || !Trees.resumed(record, at).diskName().equals(at.diskName())) {
                return true;
            }
            at = disk.item(at.diskName().directory());
        }
        return false;
    }

    /// Runs the phases of the merge.
    ///
    /// If a program has replaced files by renaming new files over them (see [SavedOver]), the plan does only one
    /// thing: it attaches the old index records to the new inodes. The next plan then sees an edit instead of a
    /// deletion and a new file.
    ///
    /// Otherwise, the files with an index record are compared first, and the files without a record second.
    /// Entries that still have no file after these two phases are created in the folder.
    private List<Step> plan(boolean isPartial, Set<Inode> held) {
        SavedOver savedOver = new SavedOver(trees);
        List<Step.Rebase> replaced = savedOver.steps(dirty.files());
        if (!replaced.isEmpty()) {
            // These steps move index records to new inodes, but pending proposals and the records below a
            // replaced directory still refer to the old inodes. The steps therefore wait until no proposal is
            // pending. They need not wait if every replacement is a file that has no index record yet.
            return trees.undecided().isEmpty() || replaced.stream().allMatch(savedOver::isOfNewFile)
                    ? List.copyOf(replaced)
                    : List.of();
        }
        dirty.files().forEach(this::noteAwaitedExchange);
        dirty.files().forEach(this::compare);
        dirty.files().forEach(this::compareNew);
        dirty.entries().stream()
                .map(trees::entry)
                .filter(entry -> entry != null && isLacking(entry) && !arrivals.isAwaited(entry))
                .filter(entry -> !mayGetDeletedFile(entry))
                .forEach(arrangement::place);
        // Put the steps that only update the folder index first. Otherwise they would overwrite the newer
        // index records that are written when files are changed.
        List<Step> steps = new ArrayList<>(records);
        steps.addAll(arrangement.steps());
        steps.addAll(proposals.steps(isPartial, held));
        return steps;
    }

    /// Returns whether the entry is a directory that a local user deleted while a file in that directory had a
    /// pending proposal.
    ///
    /// The catalog creates such a directory again in order to store the file. Creating the directory in the
    /// folder would undo the user's deletion. The reconciler therefore waits for the outcome of the proposal, and
    /// then proposes to delete both the file and the directory.
    private boolean mayGetDeletedFile(Entry entry) {
        DiskName target = entry.content().isDirectory() && !trees.undecided().isEmpty() ? trees.target(entry) : null;
        IndexRecord before = target == null ? null : trees.index().at(target);
        return before != null && trees.disk().item(before.inode()) == null && trees.isAboveUndecided(before.inode());
    }

    // --- the dirty set ---

    private void add(EntryId id) {
        if (dirty.entries().add(id)) {
            trees.index().of(id).forEach(record -> add(record.inode()));
        }
    }

    /// Adds the file and its catalog entry to `dirty`. For a missing directory, also adds the missing files below
    /// the directory.
    private void add(Inode file) {
        IndexRecord record = trees.index().record(file);
        if (dirty.files().add(file) && record != null) {
            add(record.id());
            Entry entry = record.content().isDirectory() ? trees.entry(record.id()) : null;
            if (entry != null
                    && !entry.parent().equals(EntryId.ROOT)
                    && !record.diskName().equals(trees.target(entry))) {
                // The same commit may have renamed the new parent, and both moves belong in one plan.
                add(entry.parent());
            }
            if (record.content().isDirectory()
                    && trees.undecided().isEmpty()
                    && trees.disk().item(file) == null
                    && (trees.disk().isComplete() || due.contains(file))) {
                // Files that were moved out of the directory are skipped, because the scan has already reported
                // them as changed.
                List<Inode> gone = new ArrayList<>();
                for (Cursor<IndexRecord> children = trees.index().children(file);
                        below + gone.size() < BELOW_MAX && children.hasNext(); ) {
                    Inode child = children.next().inode();
                    if (trees.disk().item(child) == null) {
                        gone.add(child);
                    }
                }
                below += gone.size();
                if (due.contains(file)) {
                    due.addAll(gone);
                }
                gone.forEach(this::add);
            }
        }
    }

    /// Returns the entries and files that still differ, so that the next reconciliation plan has to compare them
    /// again.
    private DirtySet left() {
        DirtySet left = new DirtySet();
        for (Inode file : dirty.files()) {
            IndexRecord record = trees.index().record(file);
            boolean isAny = trees.disk().item(file) != null || trees.undecided().contains(file);
            if (record == null ? isAny : !isUpToDate(record)) {
                left.files().add(file);
            }
        }
        for (EntryId id : dirty.entries()) {
            IndexRecord main = trees.index().main(id);
            if (main == null ? trees.entry(id) != null : !isUpToDate(main)) {
                left.entries().add(id);
            }
        }
        return left;
    }

    private boolean isUpToDate(IndexRecord record) {
        Entry entry = trees.entry(record.id());
        return entry != null && UpToDate.isOnDisk(record, entry, trees.index(), trees.disk(), trees.undecided());
    }

    // --- files without an index record ---

    /// Plans the steps for a file that is on disk but not in the folder index.
    ///
    /// If the catalog has an entry with the same name and content, and no local file belongs to that entry, two
    /// nodes have created the same file. The local file is assigned to that entry, and nothing has to be
    /// transferred.
    ///
    /// Otherwise the file is proposed as a new entry. If the catalog has a different content under that name, the
    /// catalog stores the file as a conflict copy. The existing entry does not overwrite the file in the
    /// meantime, because [Arrangement#place] creates entries only under free names.
    private void compareNew(Inode file) {
        Item item = trees.index().record(file) == null ? trees.disk().item(file) : null;
        if (item == null || !item.isRead() || !isNameCertain(item)) {
            return;
        }
        Entry entry = lackingAt(item);
        if (entry != null) {
            adopt(entry, item);
        } else {
            proposals.create(item);
        }
    }

    /// Returns whether it is safe to propose the item as a new entry under its current path.
    ///
    /// The new file has to wait in two cases. If the folder index has another file under the name, only a
    /// complete scan shows whether that other file was renamed or overwritten. If the name or an ancestor
    /// directory has a pending proposal, only the outcome of the proposal shows which entries the path refers to.
    private boolean isNameCertain(Item item) {
        boolean isFree = trees.disk().isComplete()
                || trees.disk().areNamesDue()
                || trees.index().at(item.diskName()) == null;
        if (!isFree || !trees.isReachable(item.diskName()) || trees.undecided().contains(item.inode())) {
            return false;
        }
        for (Item at = item; at != null && trees.index().record(at.inode()) == null; ) {
            if (trees.undecided().contains(at.diskName())) {
                return false;
            }
            at = trees.disk().item(at.diskName().directory());
        }
        return !trees.isBelowUndecided(item.diskName());
    }

    /// Returns the catalog entry that has the item's name and content. Returns null if there is no such entry, or
    /// if a local file already belongs to the entry.
    private @Nullable Entry lackingAt(Item item) {
        Entry entry = trees.entryAt(item.diskName());
        return entry != null && isLacking(entry) && entry.content().equals(item.content()) ? entry : null;
    }

    private boolean isLacking(Entry entry) {
        return trees.index().main(entry.id()) == null && !found.contains(entry.id());
    }

    /// Assigns the item to an existing catalog entry. Only the folder index changes, not the disk or the catalog.
    private void adopt(Entry entry, Item item) {
        found.add(entry.id());
        rebase(item.record(entry.id(), entry.revision(), false));
    }

    private void rebase(IndexRecord record) {
        records.add(new Step.Rebase(record, record.inode()));
    }

    // --- files with an index record ---

    /// Plans the steps for a file that is in the folder index.
    ///
    /// The file is skipped while it has a pending proposal, because its index record is about to change. While
    /// the scan is incomplete, a file that seems to be missing may only have been moved to a directory that was
    /// not scanned yet. Proposing its deletion would be wrong, so an incomplete scan compares only the files that
    /// are still at their indexed path (for the exceptions, see [Disk.Pressure]).
    private void compare(Inode file) {
        IndexRecord written = trees.index().record(file);
        Item item = trees.disk().item(file);
        Entry entry = written == null ? null : trees.entry(written.id());
        // If this node was killed during a rename, only a complete scan shows whether the rename took place.
        boolean isIntended = written != null
                && written.intent()
                        .filter(intent -> !intent.diskName().equals(written.diskName()))
                        .isPresent();
        boolean isCertain = trees.disk().isComplete()
                || (trees.disk().areNamesDue() && (item != null || due.contains(file)))
                || (item != null
                        && written != null
                        && !isIntended
                        && !mayHaveUnseenAttributes(written, item)
                        && (trees.isNameAgreed(item) || isIndependentMove(written, item))
                        && trees.isReachable(item.diskName()));
        if (written == null || trees.undecided().contains(file) || !isCertain || isLeftToNeighbour(written)) {
            return;
        }
        if (item == null) {
            compareMissing(written, entry);
        } else if (written.intent().flatMap(IndexRecord.Intent::longer).isPresent()) {
            if (item.isRead()) {
                // This node was interrupted while it appended to the file. The appended bytes are not a user's
                // edit, so the index has to record them before the content can be compared.
                records.add(new Step.Resume(item, Optional.ofNullable(entry)));
            }
        } else if (entry != null && isUnmarkedSpare(written, item)) {
            rebase(written.spare(true));
        } else if (entry != null
                && !written.isSpare()
                && isGeneratedByRename(Trees.resumed(written, item), item, entry)) {
            // Do not propose the rename. If another node generated the same file first, the rename would
            // create a conflict copy. Propose to delete the entry of the temporary file instead. The file
            // stays on disk, and is later proposed as a new generated file.
            proposals.delete(written);
        } else if (entry != null && !written.isSpare()) {
            // This is the normal case: the file exists in the catalog, in the folder index and on disk. The path
            // is compared even if the content has not been read yet, because another file may already use the old
            // name.
            IndexRecord base = comparePath(Trees.resumed(written, item), item, entry);
            IndexRecord agreed = item.isRead() ? compareByKind(base, item, entry) : base;
            // The scan that reads the file still needs an intent to set attributes, to recognize this node's work.
            boolean keepsIntent =
                    !item.isRead() && !isIntended && agreed.diskName().equals(written.diskName());
            if (!agreed.equals(written) && !keepsIntent) {
                rebase(agreed);
            }
        } else if (item.isRead() && entry != null && isWrittenLate(written, item)) {
            // A program wrote to this file after the node had replaced it. The file's index record has no
            // base revision, so the catalog keeps the edit as a conflict copy.
            proposals.edit(written, item);
        } else if (item.isRead()) {
            compareSurplus(written, item);
        }
    }

    /// Returns whether this node may have set the attributes of the file just before it was killed. Until the scan
    /// reaches the file, the item only repeats the index record. Dropping the intent now would make those
    /// attributes look like a user's change.
    private static boolean mayHaveUnseenAttributes(IndexRecord record, Item item) {
        return record.intent()
                        .filter(intent -> !intent.attributes().equals(record.attributes()))
                        .isPresent()
                && item.stamp().isUnchangedSince(record.stamp());
    }

    /// Returns whether the file is not compared, because it is becoming a part of another file.
    private boolean isLeftToNeighbour(IndexRecord record) {
        KindMerge.Neighbour neighbour = kinds.neighbourOf(trees.catalog(), record);
        if (neighbour == KindMerge.Neighbour.OWNER && trees.disk().item(record.inode()) == null) {
            records.add(new Step.Forget(record.inode()));
        }
        return neighbour != KindMerge.Neighbour.UNRELATED;
    }

    /// Returns whether the item is an unchanged second file of its entry, but is not recorded as a spare. A power
    /// loss can leave such a record. Both files would then claim the entry's name, and be exchanged forever.
    private boolean isUnmarkedSpare(IndexRecord record, Item item) {
        IndexRecord main = record.isSpare() ? null : trees.index().main(record.id());
        return main != null
                && !main.inode().equals(record.inode())
                && trees.disk().isComplete()
                && trees.disk().item(main.inode()) != null
                && trees.isUntouched(item);
    }

    /// Returns whether a rename may be processed although the scan is not complete. This is allowed only when the
    /// waiting changes no longer fit into memory. The rename must also involve no other file: the new name was
    /// free, the old name is free, and no directory above the new name has moved.
    private boolean isIndependentMove(IndexRecord written, Item item) {
        return trees.disk().isOverfull()
                && trees.index().at(item.diskName()) == null
                && trees.disk().at(written.diskName()) == null
                && trees.above(item.diskName()).stream().allMatch(directory -> {
                    Item above = trees.disk().item(directory);
                    return above == null ? directory.equals(Inode.ROOT) : trees.isNameAgreed(above);
                });
    }

    /// Returns whether the item is an old revision that a program wrote to after this node had replaced it.
    /// `DoubtfulFiles` moves such a file back into the folder under a temporary name.
    private static boolean isWrittenLate(IndexRecord record, Item item) {
        return item.diskName().isAside(record.id()) && !item.content().equals(record.content());
    }

    /// Returns whether the item is an already replicated temporary file that a program has just renamed, within
    /// its directory, to the name of a generated file. A generated file, such as a thumbnail, is one that several
    /// nodes create independently.
    private boolean isGeneratedByRename(IndexRecord base, Item item, Entry entry) {
        return !base.diskName().equals(item.diskName())
                && base.diskName().directory().equals(item.diskName().directory())
                && base.diskName().equals(trees.target(entry))
                && trees.disk().at(base.diskName()) == null
                && trees.index().at(item.diskName()) == null
                && trees.isGenerated(item, trees.entryPath(item.diskName()));
    }

    /// Plans the steps for a file that is in the folder index but no longer on disk.
    ///
    /// In three cases, the index record is removed and nothing is proposed. First, the entry is deleted in the
    /// catalog too. Second, another local file belongs to the same entry, so the entry is not missing. Third,
    /// another node has moved the entry. The move wins over the deletion, and the file is later created again
    /// under its new path.
    ///
    /// Otherwise a user deleted the file, and the deletion is proposed with the base revision. If another node
    /// has edited the entry in the meantime, the catalog rejects the deletion, so that edit is not lost.
    ///
    /// @param entry null if the entry is deleted in the catalog
    private void compareMissing(IndexRecord record, @Nullable Entry entry) {
        if (entry == null && record.content().isDirectory() && trees.isAboveUndecided(record.inode())) {
            // The catalog will create this directory again, because a file in the directory has a pending
            // proposal. Keep the index record, so that both the file and the directory are deleted later.
            return;
        }
        boolean isHeldElsewhere = trees.index().of(record.id()).stream()
                .anyMatch(one -> trees.disk().item(one.inode()) != null);
        if (entry == null || isHeldElsewhere || !isWhereItWas(record)) {
            records.add(new Step.Forget(record.inode()));
        } else {
            proposals.delete(record);
        }
    }

    /// Returns whether no other node has moved the entry or one of its missing ancestor directories. An entry
    /// that another node has moved survives a local deletion.
    private boolean isWhereItWas(IndexRecord record) {
        Entry entry = trees.entry(record.id());
        IndexRecord directory = trees.index().record(record.diskName().directory());
        EntryId parent = record.diskName().directory().equals(Inode.ROOT)
                ? EntryId.ROOT
                : directory == null ? null : directory.id();
        return entry != null
                && entry.parent().equals(parent)
                && entry.name().equals(record.diskName().name())
                && (directory == null || trees.disk().item(directory.inode()) != null || isWhereItWas(directory));
    }

    /// Plans the steps for a file that the catalog no longer needs. Either the file's entry was deleted, or the
    /// file is a spare (a second local file for the same entry). The first matching case applies:
    ///
    /// 1. A user has edited or moved the file. A change wins over a deletion, so only the index record is
    ///    removed, and the file is later proposed as a new entry. If the entry was released from replication, the
    ///    file also loses only its index record, and stays in the folder as an ignored file.
    /// 2. The catalog has a new entry with the same name. The file is recorded as that entry if it has the same
    ///    content, or as an outdated version of it if the name must not be missing in between.
    /// 3. The file is a spare, and the entry has no main file any more. The spare becomes the main file, unless
    ///    it is damaged and empty, and may therefore be another file.
    /// 4. Otherwise the file has no local change that could be lost. It is moved from the folder to the history.
    private void compareSurplus(IndexRecord written, Item item) {
        IndexRecord base = Trees.resumed(written, item);
        Entry successor = Optional.ofNullable(trees.entryAt(item.diskName()))
                .filter(this::isLacking)
                .orElse(null);
        boolean isDamaged = base.revision().equals(Revision.NONE);
        boolean isChanged = !item.diskName().equals(base.diskName())
                || !item.content().equals(base.content())
                || (!isDamaged && isMovedAlong(trees.index(), trees.disk(), item));
        // This node's lock file may have lost a conflict against the lock file of another node. Once the
        // other lock file is deleted, propose this one again, because the document is still open here.
        boolean isLostLock = isDamaged
                && trees.entry(written.id()) == null
                && LockFiles.isOne(item.diskName().name(), item.content());
        boolean isEmptyRemnant = isDamaged && item.content() instanceof Content.File file && file.sizeBytes() == 0;
        if (isChanged || isLostLock || trees.catalog().isReleased(written.id())) {
            records.add(new Step.Forget(item.inode()));
        } else if (successor != null && successor.content().equals(item.content())) {
            adopt(successor, item);
            arrangement.keepChildren(item);
        } else if (successor != null && isReplacedInPlace(item, successor)) {
            found.add(successor.id());
            rebase(item.record(successor.id(), Revision.OUTDATED, false));
        } else if (written.isSpare()
                && !isEmptyRemnant
                && trees.index().main(written.id()) == null
                && found.add(written.id())) {
            rebase(base.spare(false));
        } else {
            arrangement.remove(item);
        }
    }

    /// Returns whether a deleted file stays until its successor can replace it. That applies in an ordered directory,
    /// and if a rename gave the successor its path. Other files go at once, because they may be outdated markers.
    private boolean isReplacedInPlace(Item deleted, Entry successor) {
        boolean isRenamed = false;
        for (Entry at = successor; at != null && !at.id().equals(EntryId.ROOT); at = trees.entry(at.parent())) {
            isRenamed |= at.changed().compareTo(successor.revision()) > 0;
        }
        return !deleted.content().isDirectory()
                && !successor.content().isDirectory()
                && (isRenamed || placement.isInOrderedDirectory(successor));
    }

    /// Merges the path of a file that exists in the catalog, in the folder index and on disk. Returns the new
    /// index record (the merge base).
    ///
    /// If the disk and the catalog have the same path, that path becomes the base. If the path on disk differs
    /// from the base, a user has renamed the file, and the move is proposed. When two nodes move one entry, the
    /// later commit determines the path, and the content is unaffected.
    ///
    /// Otherwise another node has moved the entry, and the file is renamed on disk. The rename waits until the
    /// target directory exists, until the scan is complete, and until every local change of the file is
    /// committed, because the proposal of a local change refers to the current path.
    private IndexRecord comparePath(IndexRecord base, Item item, Entry entry) {
        DiskName target = trees.target(entry);
        if (item.diskName().equals(target)) {
            return base.at(item.diskName());
        }
        if (!item.diskName().equals(base.diskName())) {
            proposals.move(base, item);
        } else if (target != null
                && trees.disk().isComplete()
                && trees.isUntouched(item)
                && !isMoveAwaited(base, item, entry)) {
            if (wouldDiscardChanges(item, target) || arrangement.isSwappedWithNewEntry(item)) {
                arrangement.keep(item);
            } else {
                arrangement.move(item, target);
            }
        }
        return base;
    }

    /// Returns whether moving a directory would take uncommitted edits or new files into a recycle bin. Such
    /// files are proposed under their present paths first, so that the catalog keeps them out of the bin.
    private boolean wouldDiscardChanges(Item directory, DiskName target) {
        return directory.content().isDirectory()
                && DiscardedNames.isDiscarding(
                        trees.entryPath(directory.diskName()).path(),
                        trees.entryPath(target).path(),
                        directory.content())
                && dirty.files().stream().map(trees.disk()::item).anyMatch(item -> {
                    IndexRecord record = item == null ? null : trees.index().record(item.inode());
                    return item != null
                            && (record == null || !item.hasContentOf(record))
                            && trees.isWithin(item.diskName(), directory);
                });
    }

    /// Returns whether a committed move has to wait before it is applied to the folder. There are four reasons:
    ///
    /// - The file's new content has not been written yet. The new name must never show an older or partial
    ///   version of a file that was complete when it was renamed. The move does not wait for the content if the
    ///   file is open for writing here.
    /// - A symlink will get the old name of the file, and that symlink is waiting for the files at its target.
    /// - The same commit replaces a directory, and that replacement is waiting (see [#noteAwaitedExchange]).
    /// - A directory lacks a version that has to precede its rename (see [KindMerge#precedesRename]).
    private boolean isMoveAwaited(IndexRecord base, Item item, Entry entry) {
        Entry next = trees.entryAt(item.diskName());
        // If the file's directory is being merged into another directory, `next` can be the same entry as
        // `entry`.
        boolean isNameAwaited = next != null && !next.id().equals(entry.id()) && arrivals.isAwaited(next);
        return (!base.content().equals(entry.content()) && !placement.isOpen(entry.id()))
                || isNameAwaited
                || awaitedCommits.contains(entry.changed().logIndex())
                || (entry.content().isDirectory() && arrivals.isRenameAwaited(entry));
    }

    /// Postpones all moves of a commit that replaces one directory by renaming another directory. The moves wait
    /// until all earlier committed files of both directories have been written to disk. Programs therefore never
    /// see an incomplete directory under the name. The moves do not wait for a replaced directory that cannot be
    /// completed, unless the two directories swap their names.
    private void noteAwaitedExchange(Inode file) {
        IndexRecord record = trees.index().record(file);
        Entry entry = record == null || !record.content().isDirectory() ? null : trees.entry(record.id());
        DiskName target = entry == null ? null : trees.target(entry);
        Item there = target == null ? null : trees.disk().at(target);
        IndexRecord other = there == null || there.inode().equals(file)
                ? null
                : trees.index().record(there.inode());
        if (record == null
                || entry == null
                || there == null
                || other == null
                || !other.content().isDirectory()) {
            return;
        }
        long logIndex = entry.changed().logIndex();
        Entry replaced = trees.entry(other.id());
        boolean isSwap = replaced != null && record.diskName().equals(trees.target(replaced));
        if (Stream.of(entry.id(), other.id())
                .anyMatch(directory -> isSwap
                        ? arrivals.isAwaited(directory, logIndex)
                        : arrivals.isAwaitedBeside(there, placement::isFailing, directory, logIndex))) {
            awaitedCommits.add(logIndex);
        }
    }

    /// Merges a file that has been read as its kind demands, and returns the new index record (the merge base).
    private IndexRecord compareByKind(IndexRecord base, Item item, Entry entry) {
        switch (kinds.merge(trees.catalog(), base, item, entry)) {
            case KindMerge.Merge.From(IndexRecord from) -> {
                return compareContent(from, item, entry);
            }
            case KindMerge.Merge.Again() -> proposals.edit(base, item);
            case KindMerge.Merge.IntoCopy(Entry copy, boolean displaces) ->
                proposals.editCopy(base, item, copy, displaces ? entry : null);
        }
        return base;
    }

    /// Merges the content of a file that exists in the catalog, in the folder index and on disk. Returns the new
    /// index record (the merge base).
    ///
    /// If the disk and the catalog have the same content, the catalog's revision becomes the base. If the disk
    /// has the content of the base, only the catalog has changed, and [#compareAttributes] plans to replace the
    /// file.
    ///
    /// Otherwise a user has edited the file. The edit is proposed, and the file is left as it is. If the catalog
    /// has a newer revision than the base, the catalog keeps the edit as a conflict copy.
    private IndexRecord compareContent(IndexRecord base, Item item, Entry entry) {
        if (item.content().equals(entry.content())) {
            return compareAttributes(base.holding(entry.content(), entry.revision()), item, entry);
        }
        if (item.content().equals(base.content())) {
            return compareAttributes(base, item, entry);
        }
        proposals.edit(base, item);
        return base;
    }

    /// Merges the attributes of a file whose content is unchanged locally, and returns the new index record (the
    /// merge base). Mode, mtime, owner and group are merged separately, so that two nodes can change different
    /// attributes at the same time.
    ///
    /// If a user has changed an attribute and the catalog has a different value, the change is proposed first,
    /// because updating the file would undo the change. Otherwise, if the content or an attribute differs from
    /// the catalog, the difference comes from another node, and the file is updated. A symlink gets a new target
    /// only when the files at that target have arrived. If nothing differs, the state of the file becomes the
    /// base.
    private IndexRecord compareAttributes(IndexRecord base, Item item, Entry entry) {
        Attributes before = base.attributes();
        Attributes now = item.attributes();
        Attributes agreed = entry.attributes();
        if (!agreed.changed(before, now).equals(agreed)) {
            proposals.changeAttributes(base, item);
        } else if (!item.content().equals(entry.content()) || !now.equals(agreed)) {
            if (item.content().equals(entry.content()) || !arrivals.isAwaited(entry)) {
                arrangement.change(item, entry, trees.isGrown(base, entry));
            }
        } else {
            return compareWriter(base.with(now).seen(item.stamp(), item.isSettled()), item, entry);
        }
        return base;
    }

    /// Records whether a program has the file open for writing, and returns the new index record.
    ///
    /// A revision that was read while a program had the file open is marked as unfinished in the catalog. If the
    /// program closes the file without further changes, that revision was complete, and this method proposes to
    /// remove the mark.
    private IndexRecord compareWriter(IndexRecord agreed, Item item, Entry entry) {
        if (item.isOpen() == agreed.writer().isOpen()) {
            return agreed;
        }
        if (agreed.writer().isMidway() && trees.catalog().provenance(entry).isUnfinished()) {
            if (agreed.diskName().equals(item.diskName()) && item.diskName().equals(trees.target(entry))) {
                proposals.finish(agreed.openBy(Writer.NONE));
            }
            return agreed;
        }
        return agreed.openBy(item.isOpen() ? Writer.MIDWAY : Writer.NONE);
    }
}
