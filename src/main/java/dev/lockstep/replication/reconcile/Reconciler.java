package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.LockFiles;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A three-way merge of trees: the catalog (remote), the folder index (base) and the folder (disk). Path, content and
/// attributes of an entry are compared separately, by the same rules:
///
/// | disk against base | disk against catalog | step |
/// |---|---|---|
/// | same | | make the folder match the catalog |
/// | changed | same | write the new base |
/// | changed | differs | propose the change; the catalog decides |
///
/// [Arrangement] orders the steps on the folder, [ProposalSteps] the changes to propose.
public final class Reconciler {
    private static final int DEPTH_MAX = 4096;
    /// Missing files below missing directories that one plan compares.
    private static final int BELOW_MAX = 2048;

    private final Trees trees;
    private final DirtySet dirty = new DirtySet();
    private final List<Step> records = new ArrayList<>();
    private final Arrangement arrangement;
    private final ProposalSteps proposals;
    private final Arrivals arrivals;
    private final Predicate<EntryId> open;
    /// Entries that this plan has matched with a file.
    private final Set<EntryId> found = new HashSet<>();
    /// Log indexes of the commits with a move that has to wait. Their other moves wait with it.
    private final Set<Long> awaitedCommits = new HashSet<>();

    private int below;

    private Reconciler(Trees trees, Arrivals arrivals, Predicate<EntryId> open) {
        this.trees = trees;
        this.arrivals = arrivals;
        this.open = open;
        arrangement = new Arrangement(trees);
        proposals = new ProposalSteps(trees);
    }

    /// Entries and files that may differ: the only state between two plans. Events, commits and scans add to it;
    /// a plan removes those that are the same in all three trees.
    ///
    /// @param entries changed by a commit
    /// @param files   that appeared, changed or disappeared
    public record DirtySet(NavigableSet<EntryId> entries, NavigableSet<Inode> files) {
        public DirtySet() {
            this(new TreeSet<>(), new TreeSet<>());
        }
    }

    /// @param steps in the order in which they are to be run
    /// @param left      not the same in all three trees yet
    /// @param isAwaiting whether more steps may follow once those on the folder are done
    /// @param isPartial whether more files are missing than it has compared
    /// @param awaitingLater symlinks without a step, which wait only for files that were committed after them or
    ///     that the plan does not know
    /// @param entries   those that it has read from the catalog; empty for a deleted one
    public record Plan(
            List<Step> steps,
            DirtySet left,
            boolean isAwaiting,
            boolean isPartial,
            Set<EntryId> awaitingLater,
            Map<EntryId, Optional<Entry>> entries) {}

    /// The part of the backlog that one plan compares, and the rest.
    ///
    /// @param dirty   nothing else is compared
    /// @param held    files whose rename or deletion has to wait; so do the changes that need their names
    /// @param lacking the entries that may not be in the folder yet
    /// @param isMoreLacking whether the folder lacks files that `lacking` does not list; then every link waits
    /// @param isPartial whether more files are missing than `dirty` has
    public record Scope(
            DirtySet dirty, Set<Inode> held, Set<EntryId> lacking, boolean isMoreLacking, boolean isPartial) {}

    /// The folder's side of a plan.
    ///
    /// @param undecided files with a proposal under way
    /// @param open      whether a program has an entry's file open for writing
    /// @param path      absolute
    public record Folder(
            FolderIndex index,
            Disk disk,
            ProposedFiles undecided,
            GeneratedFiles generated,
            Predicate<EntryId> open,
            Bytes path) {}

    /// @param catalog no newer than the outcomes in the index: a file proposed by this node would seem to be
    ///     missing here
    /// @param known   entries as the catalog has them; the plan adds those that it reads
    public static Plan plan(Catalog.View catalog, Map<EntryId, Optional<Entry>> known, Folder folder, Scope scope) {
        DirtySet dirty = scope.dirty();
        Trees trees = new Trees(
                catalog, known, folder.index(), folder.disk(), folder.undecided(), folder.generated(), new HashMap<>());
        Reconciler reconciler =
                new Reconciler(trees, new Arrivals(trees, scope, folder.open(), folder.path()), folder.open());
        dirty.entries().forEach(reconciler::add);
        dirty.files().forEach(reconciler::add);
        boolean isPartial = scope.isPartial() || reconciler.below >= BELOW_MAX;
        return new Plan(
                reconciler.plan(isPartial, scope.held()),
                reconciler.left(),
                reconciler.arrivals.isAnyAwaited(),
                isPartial,
                reconciler.arrivals.awaitingLater(),
                known);
    }

    /// Whether a directory above the file was moved here, and the cluster has not committed that yet. Such a file
    /// survives its deletion by another node.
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

    private List<Step> plan(boolean isPartial, Set<Inode> held) {
        List<Step> replaced = new SavedOver(trees).steps(dirty.files());
        if (!replaced.isEmpty()) {
            // Records below a replaced directory refer to the old one, and so do undecided proposals: these are
            // decided first.
            return trees.undecided().isEmpty() || replaced.stream().allMatch(this::isOfNewFile) ? replaced : List.of();
        }
        dirty.files().forEach(this::noteAwaitedExchange);
        dirty.files().forEach(this::compare);
        dirty.files().forEach(this::compareNew);
        dirty.entries().stream()
                .map(trees::entry)
                .filter(entry -> entry != null && isLacking(entry) && !arrivals.isAwaited(entry))
                .filter(entry -> !mayGetDeletedFile(entry))
                .forEach(arrangement::place);
        // Records come first: the steps on the folder write newer ones.
        List<Step> steps = new ArrayList<>(records);
        steps.addAll(arrangement.steps());
        steps.addAll(proposals.steps(isPartial, held));
        return steps;
    }

    /// Whether a directory of that name was deleted here while a file in it was proposed. The catalog puts the file
    /// into the new one, and both are deleted then.
    private boolean mayGetDeletedFile(Entry entry) {
        DiskName target = entry.content().isDirectory() && !trees.undecided().isEmpty() ? trees.target(entry) : null;
        IndexRecord before = target == null ? null : trees.index().at(target);
        return before != null && trees.disk().item(before.inode()) == null && trees.isAboveUndecided(before.inode());
    }

    private boolean isOfNewFile(Step step) {
        return step instanceof Step.Rebase(IndexRecord record, Inode _)
                && !record.content().isDirectory()
                && trees.index().record(record.inode()) == null;
    }

    // --- the dirty set ---

    private void add(EntryId id) {
        if (dirty.entries().add(id)) {
            trees.index().of(id).forEach(record -> add(record.inode()));
        }
    }

    /// Adds the file, its entry, and the missing files below it if it is a missing directory.
    private void add(Inode file) {
        IndexRecord record = trees.index().record(file);
        if (dirty.files().add(file) && record != null) {
            add(record.id());
            if (record.content().isDirectory()
                    && trees.undecided().isEmpty()
                    && trees.disk().item(file) == null) {
                // Files that were moved out of it are compared anyway.
                List<Inode> gone = new ArrayList<>();
                trees.index().below(file, one -> {
                    if (trees.disk().item(one.inode()) == null) {
                        gone.add(one.inode());
                    }
                    return below + gone.size() < BELOW_MAX;
                });
                below += gone.size();
                gone.forEach(this::add);
            }
        }
    }

    private DirtySet left() {
        DirtySet left = new DirtySet();
        for (Inode file : dirty.files()) {
            IndexRecord record = trees.index().record(file);
            boolean isAny = trees.disk().item(file) != null || trees.undecided().contains(file);
            if (record == null ? isAny : !isSettled(record)) {
                left.files().add(file);
            }
        }
        for (EntryId id : dirty.entries()) {
            IndexRecord main = trees.index().main(id);
            if (main == null ? trees.entry(id) != null : !isSettled(main)) {
                left.entries().add(id);
            }
        }
        return left;
    }

    private boolean isSettled(IndexRecord record) {
        Item item = trees.disk().item(record.inode());
        Entry entry = trees.entry(record.id());
        return item != null
                && entry != null
                && !trees.undecided().contains(record.inode())
                && item.isAs(record)
                && record.revision().equals(entry.revision())
                && !record.isSpare()
                && item.diskName().equals(trees.target(entry))
                && item.content().equals(entry.content())
                && item.attributes().equals(entry.attributes());
    }

    // --- files that are no entry yet ---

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

    /// A new file is not proposed before the previous file of that name and the entries of the directories above
    /// are known.
    private boolean isNameCertain(Item item) {
        boolean isFree = trees.disk().isComplete() || trees.index().at(item.diskName()) == null;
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

    /// The entry under the item's name, if the folder lacks it and the item has the same content.
    private @Nullable Entry lackingAt(Item item) {
        Entry entry = trees.entryAt(item.diskName());
        return entry != null && isLacking(entry) && entry.content().equals(item.content()) ? entry : null;
    }

    private boolean isLacking(Entry entry) {
        return trees.index().main(entry.id()) == null && !found.contains(entry.id());
    }

    private void adopt(Entry entry, Item item) {
        found.add(entry.id());
        rebase(item.record(entry.id(), entry.revision(), false));
    }

    private void rebase(IndexRecord record) {
        records.add(new Step.Rebase(record, record.inode()));
    }

    // --- files that are entries ---

    private void compare(Inode file) {
        IndexRecord written = trees.index().record(file);
        Item item = trees.disk().item(file);
        Entry entry = written == null ? null : trees.entry(written.id());
        // After a kill, only a complete scan shows whether an intended rename was made.
        boolean isIntended = written != null
                && written.intent()
                        .filter(intent -> !intent.diskName().equals(written.diskName()))
                        .isPresent();
        boolean isCertain = trees.disk().isComplete()
                || (item != null
                        && written != null
                        && !isIntended
                        && (trees.isPlaceAgreed(item) || isIndependentMove(written, item))
                        && trees.isReachable(item.diskName()));
        if (written == null || trees.undecided().contains(file) || !isCertain) {
            return;
        }
        if (item == null) {
            compareMissing(written, entry);
        } else if (written.intent().flatMap(IndexRecord.Intent::longer).isPresent()) {
            if (item.isRead()) {
                records.add(new Step.Resume(item, Optional.ofNullable(entry)));
            }
        } else if (entry != null
                && !written.isSpare()
                && isGeneratedByRename(Trees.resumed(written, item), item, entry)) {
            // It becomes a new file. A move would get a conflict name if another node is first.
            proposals.delete(written);
        } else if (entry != null && !written.isSpare()) {
            // The new name is recorded even before the file can be read: another file may have the old one.
            IndexRecord base = comparePath(Trees.resumed(written, item), item, entry);
            IndexRecord agreed = item.isRead() ? compareContent(base, item, entry) : base;
            if (!agreed.equals(written)) {
                rebase(agreed);
            }
        } else if (item.isRead() && entry != null && isWrittenLate(written, item)) {
            proposals.edit(written, item);
        } else if (item.isRead()) {
            compareSurplus(written, item);
        }
    }

    /// Whether a renamed file need not wait for the end of the scan, because its new name was free, its old
    /// one is free, and the directories above have not moved.
    private boolean isIndependentMove(IndexRecord written, Item item) {
        return trees.disk().isOverfull()
                && trees.index().at(item.diskName()) == null
                && trees.disk().at(written.diskName()) == null
                && trees.above(item.diskName()).stream().allMatch(directory -> {
                    Item above = trees.disk().item(directory);
                    return above == null ? directory.equals(Inode.ROOT) : trees.isPlaceAgreed(above);
                });
    }

    /// Whether it is a replaced file that was brought back, because a program has written to it since.
    private static boolean isWrittenLate(IndexRecord record, Item item) {
        return item.diskName().isAside(record.id()) && !item.content().equals(record.content());
    }

    /// Whether a program has renamed its temporary file to the name of a generated one.
    private boolean isGeneratedByRename(IndexRecord base, Item item, Entry entry) {
        return !base.diskName().equals(item.diskName())
                && base.diskName().directory().equals(item.diskName().directory())
                && base.diskName().equals(trees.target(entry))
                && trees.disk().at(base.diskName()) == null
                && trees.index().at(item.diskName()) == null
                && trees.isGenerated(item, trees.entryPath(item.diskName()));
    }

    private void compareMissing(IndexRecord record, @Nullable Entry entry) {
        if (entry == null && record.content().isDirectory() && trees.isAboveUndecided(record.inode())) {
            // The catalog creates the directory again for the file, and both are deleted then.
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

    /// Whether the entry, and every missing directory above it, is in the catalog where this folder had it. An
    /// entry that another node moved survives a deletion here.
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

    /// A file whose entry was deleted, or has another file here as well. If a user changed it, it becomes a new
    /// entry.
    private void compareSurplus(IndexRecord written, Item item) {
        IndexRecord base = Trees.resumed(written, item);
        Entry successor = lackingAt(item);
        boolean isDamaged = base.revision().equals(Revision.NONE);
        boolean isChanged = !item.diskName().equals(base.diskName())
                || !item.content().equals(base.content())
                || (!isDamaged && isMovedAlong(trees.index(), trees.disk(), item));
        // A lock file that lost is proposed again once the winner is deleted: its document is still open here.
        boolean isLostLock = isDamaged
                && trees.entry(written.id()) == null
                && LockFiles.isOne(item.diskName().name(), item.content());
        if (isChanged || isLostLock || trees.catalog().isReleased(written.id())) {
            records.add(new Step.Forget(item.inode()));
        } else if (successor != null) {
            adopt(successor, item);
        } else if (written.isSpare() && trees.index().main(written.id()) == null && found.add(written.id())) {
            rebase(base.spare(false));
        } else {
            arrangement.remove(item);
        }
    }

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
            arrangement.move(item, target);
        }
        return base;
    }

    /// Whether the item needs its new content first, would leave its name to a link that has to wait, or was moved
    /// together with a directory that has to. The new name must never show a part of a file that was renamed
    /// when it was complete.
    private boolean isMoveAwaited(IndexRecord base, Item item, Entry entry) {
        Entry next = trees.entryAt(item.diskName());
        // In a directory that is merged into another one, the catalog has the entry itself under that name.
        boolean isNameAwaited = next != null && !next.id().equals(entry.id()) && arrivals.isAwaited(next);
        return (!base.content().equals(entry.content()) && !open.test(entry.id()))
                || isNameAwaited
                || awaitedCommits.contains(entry.changed().logIndex());
    }

    /// Two directories change places once both have the files that were committed before.
    private void noteAwaitedExchange(Inode file) {
        IndexRecord record = trees.index().record(file);
        Entry entry = record == null || !record.content().isDirectory() ? null : trees.entry(record.id());
        DiskName target = entry == null ? null : trees.target(entry);
        Item there = target == null ? null : trees.disk().at(target);
        IndexRecord other = there == null || there.inode().equals(file)
                ? null
                : trees.index().record(there.inode());
        if (entry != null && other != null && other.content().isDirectory()) {
            long logIndex = entry.changed().logIndex();
            if (arrivals.isAwaited(entry.id(), logIndex) || arrivals.isAwaited(other.id(), logIndex)) {
                awaitedCommits.add(logIndex);
            }
        }
    }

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

    /// Compares mode, time, owner and group separately. New content brings its attributes along.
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

    /// A version that was read while its writer had the file open is whole if the writer closes it unchanged.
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
