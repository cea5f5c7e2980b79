package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.stream.Stream;

/// The changes that users made, in an order that the catalog accepts: names are freed before they are used again,
/// and directories exist before their files.
final class ProposalSteps {
    private final Trees trees;
    private final List<IndexRecord> deleted = new ArrayList<>();
    /// The index records once the moves are committed.
    private final Map<EntryId, IndexRecord> moved = new LinkedHashMap<>();
    private final Map<EntryId, DiskName> movedFrom = new HashMap<>();

    /// Directories that a file was moved out of, from any depth.
    private final Set<Inode> left = new HashSet<>();
    private final SequencedSet<Item> created = new LinkedHashSet<>();
    private final List<Step> edited = new ArrayList<>();

    /// The new contents and attributes of moved files. They are committed with the move.
    private final Map<EntryId, Step.ProposedChange> carried = new HashMap<>();

    ProposalSteps(Trees trees) {
        this.trees = trees;
    }

    void create(Item item) {
        created.add(item);
    }

    void delete(IndexRecord record) {
        deleted.add(record);
    }

    void move(IndexRecord record, Item item) {
        moved.put(record.id(), record.at(item.diskName()));
        movedFrom.put(record.id(), record.diskName());
    }

    void edit(IndexRecord record, Item item) {
        boolean isContinued = item.prefixes().contains(record.content());
        boolean isOvertaken = record.writer().isOvertaken();
        Revision base = isOvertaken && !isContinued ? Revision.NONE : record.revision();
        IndexRecord agreed = item.record(record.id(), base, false)
                .openBy(item.isOpen() ? new Writer(true, isOvertaken && isContinued) : Writer.NONE);
        Step.ProposedChange put = new Step.ProposedChange(
                put(Optional.of(record.id()), base, item, item.hasGrownFrom(record)), List.of(agreed));
        change(record, put);
    }

    private void change(IndexRecord record, Step.ProposedChange change) {
        if (moved.containsKey(record.id())) {
            carried.put(record.id(), change);
        } else {
            edited.add(propose(change));
        }
    }

    /// The writer has closed the file, and the recorded content is all that it wrote.
    void finish(IndexRecord record) {
        edited.add(
                propose(new Step.ProposedChange(new Change.Finish(record.id(), record.revision()), List.of(record))));
    }

    /// Names only the attributes that changed: another node may set the others at the same time.
    void changeAttributes(IndexRecord record, Item item) {
        Change change = Change.SetAttributes.between(record.id(), record.attributes(), item.attributes());
        IndexRecord agreed = record.at(item.diskName()).with(item.attributes()).seen(item.stamp(), item.isSettled());
        change(record, new Step.ProposedChange(change, List.of(agreed)));
    }

    /// Renames and deletions wait until every earlier proposal is decided, and all other changes wait with them:
    /// together they are one consistent change of the tree. Only an independent rename or deletion does not
    /// wait, and a save beside a large deletion.
    ///
    /// @param isPartial whether more files are missing than were compared
    /// @param held      see [Reconciler.Scope]
    List<Step> steps(boolean isPartial, Set<Inode> held) {
        leaveOut(held, isPartial);
        deleted.removeIf(this::isInReplacedDirectory);
        moved.keySet().forEach(id -> left.addAll(trees.above(from(id))));
        List<Step> independent = independentMoves();
        List<Step> steps = new ArrayList<>();
        boolean freesNames = !deleted.isEmpty() || !moved.isEmpty();
        if (freesNames && (isPartial || !trees.undecided().isEmpty())) {
            steps.addAll(independent);
            if (isPartial && moved.isEmpty()) {
                created.removeIf(item -> trees.index().at(item.diskName()) != null);
                create(steps);
                steps.addAll(edited);
            }
            deleted.stream()
                    .filter(one -> isIndependent(one, isPartial))
                    .forEach(one -> steps.add(propose(deletion(one))));
            return steps;
        }
        deleted.sort(Comparator.comparingInt((IndexRecord one) -> depth(one.diskName()))
                .reversed());
        exchangeNames();
        List<Step.ProposedChange> overwritten = new ArrayList<>();
        deleted.removeIf(one -> isOverwritten(one) && overwritten.add(deletion(one)));
        deleted.removeIf(one -> !left.contains(one.inode()) && steps.add(propose(deletion(one))));
        steps.addAll(independent);
        if (move(steps, overwritten)) {
            create(steps);
            steps.addAll(edited);
        }
        return steps;
    }

    /// Whether a file was renamed over this one. Both changes are one commit, so that the name is never missing.
    private boolean isOverwritten(IndexRecord gone) {
        Item next = gone.content().isDirectory() ? null : trees.disk().at(gone.diskName());
        IndexRecord record = next == null ? null : trees.index().record(next.inode());
        return record != null && moved.containsKey(record.id());
    }

    private DiskName from(EntryId id) {
        return Objects.requireNonNull(movedFrom.get(id));
    }

    /// Leaves out the renames and deletions that are held, and the changes that depend on those.
    private void leaveOut(Set<Inode> held, boolean isPartial) {
        if (held.isEmpty() && !isPartial) {
            return;
        }
        KeptNames kept = new KeptNames(trees, held, isPartial);
        deleted.forEach(one -> kept.free(one.inode()));
        moved.values().forEach(one -> kept.free(one.inode()));
        boolean isAny = true;
        while (isAny) {
            isAny = deleted.removeIf(kept::keepsDeleted);
            isAny |= moved.values().removeIf(one -> kept.keepsMoved(one, from(one.id())));
        }
        created.removeIf(item -> kept.isTaken(item.diskName()));
    }

    /// Takes the moves of files between two names that no other change is about. Each is a change of its own, so that
    /// it keeps its place among the files that were closed before and after it.
    private List<Step> independentMoves() {
        List<Step> steps = new ArrayList<>();
        for (IndexRecord one : List.copyOf(moved.values())) {
            if (isIndependentMove(one, from(one.id()))) {
                moved.remove(one.id());
                List<Step.ProposedChange> changes = new ArrayList<>(relocation(List.of(one)));
                Optional.ofNullable(carried.get(one.id())).ifPresent(changes::add);
                steps.add(new Step.Propose(changes));
            }
        }
        return steps;
    }

    private boolean isIndependentMove(IndexRecord to, DiskName from) {
        return !to.content().isDirectory()
                && !Rotation.is(from.name(), to.diskName().name())
                && trees.disk().at(from) == null
                && trees.index().at(to.diskName()) == null
                && trees.entryAt(to.diskName()) == null
                && !trees.undecided().contains(to.diskName())
                && trees.above(to.diskName()).stream().allMatch(this::isInItsPlace)
                && trees.above(from).stream().allMatch(one -> isInItsPlace(one) || isDeletedWithoutSuccessor(one));
    }

    private boolean isDeletedWithoutSuccessor(Inode directory) {
        IndexRecord record =
                trees.disk().item(directory) == null ? trees.index().record(directory) : null;
        return record != null && trees.disk().at(record.diskName()) == null;
    }

    private boolean isInItsPlace(Inode directory) {
        Item item = trees.disk().item(directory);
        return item == null ? directory.equals(Inode.ROOT) : trees.isPlaceAgreed(item);
    }

    /// Whether the file was deleted in a directory that has left its name to another one. That is committed first:
    /// until then other nodes have the file under the old path.
    private boolean isInReplacedDirectory(IndexRecord gone) {
        return !moved.isEmpty()
                && areNamesFree(gone)
                && trees.above(gone.diskName()).stream()
                        .map(trees.index()::record)
                        .anyMatch(one -> one != null
                                && moved.containsKey(one.id())
                                && trees.disk().at(one.diskName()) != null);
    }

    /// Whether nothing has taken the recorded name of a file, or that of a deleted directory above it.
    private boolean areNamesFree(IndexRecord record) {
        return Stream.concat(Stream.of(record), goneAbove(record))
                .allMatch(one -> trees.disk().at(one.diskName()) == null);
    }

    /// Whether the deletion frees a name that nothing else takes, and deletes a single entry. No directory above
    /// may be on the move: the catalog would not find the entry at its path.
    private boolean isIndependent(IndexRecord gone, boolean isPartial) {
        boolean mayHoldAny = gone.content().isDirectory()
                && (!trees.undecided().isEmpty() || trees.index().holdsAny(gone.inode()));
        return !mayHoldAny
                && trees.disk().at(gone.diskName()) == null
                && (isPartial || goneAbove(gone).allMatch(one -> trees.disk().at(one.diskName()) == null))
                && !trees.isBelowUndecided(gone.diskName());
    }

    /// If directories above were deleted, too, the deletion applies only while they are in their paths: a
    /// directory that another node moves at the same time keeps its files.
    private Step.ProposedChange deletion(IndexRecord record) {
        Change delete = new Change.Delete(record.id(), record.revision(), trees.entryPath(record.diskName()));
        // The outermost ones, if there are more.
        List<Change.Expected> directories = goneAbove(record)
                .map(one -> new Change.Expected(trees.entryPath(one.diskName()), Optional.of(one.id()), one.revision()))
                .limit(Change.Conditional.CHANGES_MAX)
                .toList();
        return new Step.ProposedChange(
                directories.isEmpty() ? delete : new Change.Conditional(directories, List.of(delete)), List.of(record));
    }

    private Stream<IndexRecord> goneAbove(IndexRecord gone) {
        return trees.above(gone.diskName()).reversed().stream()
                .map(trees.index()::record)
                .filter(one -> one != null && trees.disk().item(one.inode()) == null);
    }

    /// If an entry took the name of a deleted directory, the two exchange their names, and the directory is
    /// deleted under the other one in a later plan. Other nodes have the old tree or the new one under the name,
    /// never a mixture. Deleted directories above the other name stay as long.
    private void exchangeNames() {
        Set<Inode> exchanged = new HashSet<>();
        for (IndexRecord gone : deleted) {
            Item next = gone.content().isDirectory() ? trees.disk().at(gone.diskName()) : null;
            IndexRecord before = next == null ? null : trees.index().record(next.inode());
            if (before != null
                    && moved.containsKey(before.id())
                    && areNamesFree(before)
                    && resident(before.diskName()).equals(before.id())) {
                goneAbove(before).forEach(one -> exchanged.add(one.inode()));
                moved.put(gone.id(), gone.at(before.diskName()));
                exchanged.add(gone.inode());
            }
        }
        deleted.removeIf(one -> exchanged.contains(one.inode())
                || trees.above(one.diskName()).stream().anyMatch(exchanged::contains));
    }

    /// Moves files out of directories before these are deleted. An entry that took the name of a deleted
    /// directory is moved twice within one entry of the log: to a conflict name first, and to its own once the
    /// directory is gone. So is one entry of a cycle that is too long for one change.
    ///
    /// @param overwritten the deletions of the files whose names they take
    /// @return false if one proposal does not hold all moves: later changes may need the names, and wait
    private boolean move(List<Step> steps, List<Step.ProposedChange> overwritten) {
        List<IndexRecord> order = order();
        boolean isAll = order.size() == moved.size();
        List<Step.ProposedChange> changes = new ArrayList<>(overwritten);
        changes.addAll(relocation(order));
        if (isAll && !moved.isEmpty()) {
            deleted.forEach(one -> changes.add(deletion(one)));
            deleted.clear();
            changes.addAll(relocation(order()));
        }
        // A move creates missing directories in the catalog; the outcomes of these changes name their entries.
        List<Item> made = order.stream()
                .flatMap(one -> trees.above(one.diskName()).stream())
                .distinct()
                .filter(one -> trees.index().record(one) == null)
                .map(trees.disk()::item)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingInt(one -> depth(one.diskName())))
                .toList();
        made.forEach(one -> changes.add(creation(one)));
        order.stream()
                .map(one -> carried.get(one.id()))
                .filter(Objects::nonNull)
                .forEach(changes::add);
        made.forEach(created::remove);
        if (!changes.isEmpty()) {
            steps.add(new Step.Propose(changes));
        }
        if (isAll) {
            deleted.forEach(one -> steps.add(propose(deletion(one))));
        }
        return isAll;
    }

    /// As many moves as one proposal holds. In a chain, where each takes the name of the next, the last one comes
    /// first.
    private List<IndexRecord> order() {
        List<IndexRecord> order = new ArrayList<>();
        Set<EntryId> seen = new HashSet<>();
        for (IndexRecord first : moved.values()) {
            Deque<IndexRecord> chain = new ArrayDeque<>();
            for (IndexRecord at = first; at != null && seen.add(at.id()); at = moved.get(resident(at.diskName()))) {
                chain.push(at);
            }
            order.addAll(chain);
        }
        int deepest =
                order.stream().mapToInt(one -> depth(one.diskName())).max().orElse(1);
        return order.subList(0, Math.min(order.size(), Limits.CHANGE_NAMES_MAX / deepest));
    }

    /// The order within one change does not matter, so that it can hold cycles. A move whose name is still taken
    /// by an entry that leaves it later stays in `moved`.
    private List<Step.ProposedChange> relocation(List<IndexRecord> order) {
        List<Step.ProposedChange> changes = new ArrayList<>();
        for (int from = 0; from < order.size(); from += CommandCodec.RELOCATIONS_MAX) {
            List<IndexRecord> part = order.subList(from, Math.min(order.size(), from + CommandCodec.RELOCATIONS_MAX));
            part.forEach(one -> moved.remove(one.id()));
            List<IndexRecord> taken = new ArrayList<>();
            List<IndexRecord> agreed = new ArrayList<>(part);
            agreed.removeIf(one -> isLeaving(resident(one.diskName())) && taken.add(one));
            taken.forEach(one -> moved.put(one.id(), one));
            List<Change.Relocation> relocations = part.stream()
                    .map(one -> new Change.Relocation(one.id(), trees.entryPath(one.diskName())))
                    .toList();
            changes.add(new Step.ProposedChange(new Change.Move(relocations), agreed));
        }
        return changes;
    }

    private boolean isLeaving(EntryId entry) {
        return moved.containsKey(entry)
                || deleted.stream().anyMatch(gone -> gone.id().equals(entry));
    }

    /// The entry that has the name in the catalog, or the name of the outermost new directory above it.
    private EntryId resident(DiskName diskName) {
        Item above = trees.disk().item(diskName.directory());
        if (above != null && trees.index().record(above.inode()) == null) {
            return resident(above.diskName());
        }
        Entry there = trees.entryAt(diskName);
        return there == null ? EntryId.ROOT : there.id();
    }

    /// Changes that are proposed together.
    private static final class Group {
        private final List<Step.ProposedChange> changes = new ArrayList<>();
        private int contentBytes;

        boolean hasRoomFor(Item item) {
            return changes.size() < Proposal.GROUP_MAX
                    && contentBytes + item.content().inlineBytes() <= Limits.PROPOSAL_CONTENT_BYTES_MAX;
        }

        void add(Item item, Step.ProposedChange proposed) {
            changes.add(proposed);
            contentBytes += item.content().inlineBytes();
        }
    }

    /// A new directory is proposed together with its files, as many as one proposal holds. The others wait until
    /// the directory has an entry: by name alone the catalog would not find it after a rename.
    private void create(List<Step> steps) {
        Map<Inode, Group> groups = new HashMap<>();
        List<Item> topDown = new ArrayList<>(created);
        topDown.sort(Comparator.comparing((Item one) -> !one.content().isDirectory())
                .thenComparingInt(one -> depth(one.diskName())));
        for (Item item : topDown) {
            Inode directory = item.diskName().directory();
            boolean isKnown = directory.equals(Inode.ROOT) || trees.index().record(directory) != null;
            Group group = isKnown ? new Group() : groups.get(directory);
            if (group != null && group.hasRoomFor(item)) {
                group.add(item, creation(item));
                groups.put(item.inode(), group);
                if (isKnown) {
                    steps.add(new Step.Propose(group.changes));
                }
            }
        }
    }

    private Step.ProposedChange creation(Item item) {
        return new Step.ProposedChange(
                put(Optional.empty(), Revision.NONE, item, false),
                List.of(item.record(EntryId.ROOT, Revision.NONE, false)));
    }

    private Change put(Optional<EntryId> entry, Revision base, Item item, boolean isGrown) {
        Set<Change.Mark> marks = EnumSet.noneOf(Change.Mark.class);
        if (isGrown) {
            marks.add(Change.Mark.GROWN);
        }
        if (item.isOpen()) {
            marks.add(Change.Mark.UNFINISHED);
        }
        EntryPath path = trees.entryPath(item.diskName());
        if (trees.isGenerated(item, path)) {
            marks.add(Change.Mark.GENERATED);
        }
        return new Change.Put(path, entry, base, item.content(), item.attributes(), marks);
    }

    private static Step propose(Step.ProposedChange proposed) {
        return new Step.Propose(List.of(proposed));
    }

    private int depth(DiskName diskName) {
        return trees.above(diskName).size();
    }
}
