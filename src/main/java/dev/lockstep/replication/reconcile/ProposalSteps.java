package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.DiscardedNames;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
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
import org.jspecify.annotations.Nullable;

/// Collects the changes that users have made in the folder, and orders them so that they cause no name conflicts
/// in the catalog. A name is freed before it is used again, and a directory is created before the files in it.
///
/// These steps never change the folder. A change that is left out of one reconciliation plan remains visible on
/// disk, and a later plan finds it again.
final class ProposalSteps {

    private final Trees trees;
    private final ProposedChanges proposed;

    private final List<IndexRecord> deleted = new ArrayList<>();
    /// The moved entries, each with the index record that it will have once the move is committed.
    private final Map<EntryId, IndexRecord> moved = new LinkedHashMap<>();
    private final Map<EntryId, DiskName> movedFrom = new HashMap<>();

    /// The directories out of which a file has been moved, including all their ancestor directories.
    private final Set<Inode> left = new HashSet<>();
    private final SequencedSet<Item> created = new LinkedHashSet<>();
    private final List<Step> edited = new ArrayList<>();

    /// The content and attribute changes of moved files. They are committed together with the move.
    private final Map<EntryId, Step.ProposedChange> carried = new HashMap<>();

    ProposalSteps(Trees trees) {
        this.trees = trees;
        this.proposed = new ProposedChanges(trees);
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
        change(record, proposed.edit(record, item));
    }

    /// Adds the content of a file that has lost a conflict and has kept its name, as an edit of its conflict copy.
    ///
    /// @param displaced the winner, if the file takes its place; the conflict copy then gets the winner's
    ///     content
    void editCopy(IndexRecord record, Item item, Entry copy, @Nullable Entry displaced) {
        EntryPath beside = trees.entryPath(new DiskName(item.diskName().directory(), copy.name()));
        Change change = new Change.Put(
                beside,
                Optional.of(copy.id()),
                copy.revision(),
                displaced == null ? item.content() : displaced.content(),
                displaced == null ? item.attributes() : displaced.attributes(),
                item.kind().mark().map(Set::of).orElse(Set.of()));
        if (displaced != null) {
            change = new Change.Conditional(
                    List.of(),
                    List.of(proposed.put(Optional.of(displaced.id()), displaced.revision(), item, Set.of()), change));
        }
        change(record, new Step.ProposedChange(change, List.of(item.record(record.id(), Revision.NONE, false))));
    }

    private void change(IndexRecord record, Step.ProposedChange change) {
        if (moved.containsKey(record.id())) {
            carried.put(record.id(), change);
        } else {
            edited.add(propose(change));
        }
    }

    /// Proposes to mark the file's revision as complete, because the writing program has closed the file without
    /// further changes.
    void finish(IndexRecord record) {
        edited.add(
                propose(new Step.ProposedChange(new Change.Finish(record.id(), record.revision()), List.of(record))));
    }

    void changeAttributes(IndexRecord record, Item item) {
        change(record, ProposedChanges.attributes(record, item));
    }

    /// Returns the proposals of this reconciliation plan: first deletions, then moves, then new files, and
    /// finally edits.
    ///
    /// Renames and deletions change which entry a name refers to, so they have to be consistent with the other
    /// changes of the plan. If the plan contains a rename or deletion, all changes of the plan therefore wait
    /// until no earlier proposal is pending and all missing files are known.
    ///
    /// There are two exceptions. First, a rename or deletion does not wait if no other change depends on it.
    /// Second, new and edited files do not wait for a large deletion, provided that no
    /// file was renamed.
    ///
    /// @param isPartial whether more files are missing than the plan has compared
    /// @param held the files whose rename or deletion has to wait; see [Reconciler.Scope]
    List<Step> steps(boolean isPartial, Set<Inode> held) {
        Optional<IndexRecord> successor = moved.values().stream()
                .filter(one -> isPartial && trees.disk().isComplete() && replacesDeletedDirectory(one, held))
                .findFirst();
        if (successor.isPresent()) {
            return trees.undecided().isEmpty() ? exchangeAlone(successor.get()) : List.of();
        }
        leaveOut(held, isPartial || trees.disk().areNamesDue());
        deleted.removeIf(this::isInReplacedDirectory);
        moved.keySet().forEach(id -> left.addAll(trees.above(from(id))));
        List<Step> independent = independentMoves();
        List<Step> steps = new ArrayList<>();
        boolean freesNames = !deleted.isEmpty() || !moved.isEmpty();
        if (freesNames && (isPartial || !trees.undecided().isEmpty())) {
            steps.addAll(independent);
            boolean isLarge = isPartial || deleted.size() > PlainChanges.SMALL_DELETION_MAX;
            if (isLarge && moved.isEmpty()) {
                created.removeIf(item -> trees.index().at(item.diskName()) != null);
                create(steps);
                steps.addAll(edited);
            }
            // The files of a small tree wait for their directory, so that one commit deletes the tree.
            deleted.stream()
                    .filter(one -> isLarge || trees.goneAbove(one).findAny().isEmpty())
                    .filter(one -> isIndependent(one, isPartial))
                    .forEach(one -> steps.add(propose(proposed.deletion(one))));
            return steps;
        }
        deleted.sort(Comparator.comparingInt((IndexRecord one) -> depth(one.diskName()))
                .reversed());
        exchangeNames();
        List<Step.ProposedChange> overwritten = new ArrayList<>();
        deleted.removeIf(one -> isOverwritten(one) && overwritten.add(proposed.deletion(one)));
        deleted.removeIf(one -> !left.contains(one.inode()) && steps.add(propose(proposed.deletion(one))));
        steps.addAll(independent);
        if (move(steps, overwritten)) {
            create(steps);
            steps.addAll(edited);
        }
        return steps;
    }

    /// Returns whether a directory was renamed to the name of a deleted one, and their names can be exchanged
    /// regardless of all other changes.
    private boolean replacesDeletedDirectory(IndexRecord to, Set<Inode> held) {
        IndexRecord gone = to.content().isDirectory() ? trees.index().at(to.diskName()) : null;
        IndexRecord before = trees.index().record(to.inode());
        return gone != null
                && before != null
                && gone.content().isDirectory()
                && trees.disk().item(gone.inode()) == null
                && !held.contains(gone.inode())
                && !held.contains(to.inode())
                && resident(to.diskName()).equals(gone.id())
                && mayGiveNameAway(before)
                && trees.above(to.diskName()).stream().allMatch(this::isInItsPlace)
                && trees.above(before.diskName()).stream()
                        .allMatch(one -> isInItsPlace(one) || isDeletedWithoutSuccessor(one));
    }

    /// Proposes only the exchange of [#exchangeNames]. A large deletion takes many proposals, and would otherwise
    /// empty the old directory while programs on other nodes still use it.
    private List<Step> exchangeAlone(IndexRecord successor) {
        moved.keySet().retainAll(Set.of(successor.id()));
        deleted.clear();
        deleted.add(Objects.requireNonNull(trees.index().at(successor.diskName())));
        exchangeNames();
        List<Step> steps = new ArrayList<>();
        boolean _ = move(steps, List.of());
        return steps;
    }

    /// Returns whether another replicated file was renamed over the deleted file. The deletion and the move are
    /// then committed together, so that other nodes never find the name missing.
    private boolean isOverwritten(IndexRecord gone) {
        Item next = gone.content().isDirectory() ? null : trees.disk().at(gone.diskName());
        IndexRecord record = next == null ? null : trees.index().record(next.inode());
        return record != null && moved.containsKey(record.id());
    }

    private DiskName from(EntryId id) {
        return Objects.requireNonNull(movedFrom.get(id));
    }

    /// Removes the postponed renames and deletions from the reconciliation plan, together with all changes that
    /// depend on them. `held` contains the files whose rename or deletion is postponed.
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

    /// Returns a separate proposal for each independent move, and removes those moves from `moved`. The move of a
    /// file is independent if no other change uses its old or new name. A separate proposal lets the move keep
    /// its order relative to the files that were closed before and after the move.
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
        return item == null ? directory.equals(Inode.ROOT) : trees.isNameAgreed(item);
    }

    /// Returns whether the file was deleted from a directory that has been replaced: the directory was renamed,
    /// and another directory took its old name. The deletion has to wait until the replacement is committed.
    /// Until then, programs on other nodes still use the old directory, and need the file.
    private boolean isInReplacedDirectory(IndexRecord gone) {
        return !moved.isEmpty()
                && areNamesFree(gone)
                && trees.above(gone.diskName()).stream()
                        .map(trees.index()::record)
                        .anyMatch(one -> one != null
                                && moved.containsKey(one.id())
                                && trees.disk().at(one.diskName()) != null);
    }

    /// Returns whether nothing exists on disk under the file's indexed name, or under the name of any deleted
    /// directory above the file.
    private boolean areNamesFree(IndexRecord record) {
        return Stream.concat(Stream.of(record), trees.goneAbove(record))
                .allMatch(one -> trees.disk().at(one.diskName()) == null);
    }

    /// Returns whether a deletion can be proposed without waiting for other changes. The deletion must affect
    /// only one entry, and no other file may have the entry's name. Also, no ancestor directory may have a
    /// pending proposal. If that proposal were a move, the catalog would not find the entry at the path that the
    /// deletion specifies.
    private boolean isIndependent(IndexRecord gone, boolean isPartial) {
        boolean mayHoldAny = gone.content().isDirectory()
                && (!trees.undecided().isEmpty() || trees.index().holdsAny(gone.inode()));
        return !mayHoldAny
                && trees.disk().at(gone.diskName()) == null
                && (isPartial
                        || trees.goneAbove(gone).allMatch(one -> trees.disk().at(one.diskName()) == null))
                && !trees.isBelowUndecided(gone.diskName());
    }

    /// Turns the replacement of a directory into an exchange of two names.
    ///
    /// Suppose that a user has deleted directory A and renamed directory B to A. This method then proposes to
    /// swap the two names in one change, so that the deleted directory is called B. A later reconciliation plan
    /// deletes B, together with any deleted ancestors of B. Other nodes therefore see either the old tree or the
    /// new tree under the name A, but never a mixture.
    private void exchangeNames() {
        Set<Inode> exchanged = new HashSet<>();
        for (IndexRecord gone : deleted) {
            Item next = gone.content().isDirectory() ? trees.disk().at(gone.diskName()) : null;
            IndexRecord before = next == null ? null : trees.index().record(next.inode());
            if (before != null && moved.containsKey(before.id()) && mayGiveNameAway(before)) {
                trees.goneAbove(before).forEach(one -> exchanged.add(one.inode()));
                moved.put(gone.id(), gone.at(before.diskName()));
                exchanged.add(gone.inode());
            }
        }
        deleted.removeIf(one -> exchanged.contains(one.inode())
                || trees.above(one.diskName()).stream().anyMatch(exchanged::contains));
    }

    /// Returns whether the old name of a moved entry can become the name of another entry.
    private boolean mayGiveNameAway(IndexRecord before) {
        return areNamesFree(before) && resident(before.diskName()).equals(before.id());
    }

    /// Proposes the remaining moves, and then the deletions of the directories that files were moved out of.
    ///
    /// An entry that gets the name of a deleted directory is moved twice within one log entry. At the first move
    /// the name is still in use, so the entry gets the name of a conflict copy. The second move, after the
    /// directory is deleted, gives the entry its real name. If a cycle of renames is too long for a single
    /// change, one of its entries is moved twice in the same way.
    ///
    /// @param overwritten the deletions of the files that the moves overwrite
    /// @return false if not all moves fit into one proposal. Later changes then have to wait, because they may
    ///     need the names that the remaining moves free.
    private boolean move(List<Step> steps, List<Step.ProposedChange> overwritten) {
        List<IndexRecord> order = order();
        boolean isAll = order.size() == moved.size();
        List<Step.ProposedChange> changes = new ArrayList<>(overwritten);
        changes.addAll(relocation(order));
        if (isAll && !moved.isEmpty()) {
            deleted.forEach(one -> changes.add(proposed.deletion(one)));
            deleted.clear();
            changes.addAll(relocation(order()));
        }
        // A move into a new directory creates that directory in the catalog automatically. Propose the new
        // directories anyway, because this node learns a directory's entry id only from the result of
        // creating it.
        List<Item> made = order.stream()
                .flatMap(one -> trees.above(one.diskName()).stream())
                .distinct()
                .filter(one -> trees.index().record(one) == null)
                .map(trees.disk()::item)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingInt(one -> depth(one.diskName())))
                .toList();
        made.forEach(one -> changes.add(proposed.creation(one)));
        order.stream()
                .map(one -> carried.get(one.id()))
                .filter(Objects::nonNull)
                .forEach(changes::add);
        made.forEach(created::remove);
        if (!changes.isEmpty()) {
            steps.add(new Step.Propose(changes));
        }
        if (isAll) {
            deleted.forEach(one -> steps.add(propose(proposed.deletion(one))));
        }
        return isAll;
    }

    /// Returns as many moves as fit into one proposal. In a chain of moves, such as a to b and b to c, the last
    /// move comes first, because its target name is free.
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

    /// Groups the moves into catalog changes of limited size. The moves of one change are applied simultaneously,
    /// so they may form a cycle. A move whose target name is freed only by a later change stays in `moved`, and
    /// is proposed a second time.
    private List<Step.ProposedChange> relocation(List<IndexRecord> order) {
        List<Step.ProposedChange> changes = new ArrayList<>();
        for (int from = 0; from < order.size(); from += CommandCodec.RELOCATIONS_MAX) {
            List<IndexRecord> part = order.subList(from, Math.min(order.size(), from + CommandCodec.RELOCATIONS_MAX));
            part.forEach(one -> moved.remove(one.id()));
            List<IndexRecord> taken = new ArrayList<>();
            List<IndexRecord> agreed = new ArrayList<>(part);
            agreed.removeIf(one -> isLeaving(resident(one.diskName())) && taken.add(one));
            taken.forEach(one -> moved.put(one.id(), one));
            List<Change.Relocation> relocations =
                    part.stream().map(this::relocation).toList();
            changes.add(new Step.ProposedChange(new Change.Move(relocations), agreed));
        }
        return changes;
    }

    /// A move into a recycle bin or to a temporary name gets a base revision, like a deletion. The catalog then
    /// does not discard an edit that this node has not received yet.
    private Change.Relocation relocation(IndexRecord to) {
        EntryPath path = trees.entryPath(to.diskName());
        DiskName from = movedFrom.get(to.id());
        boolean isDiscarded = from != null
                && DiscardedNames.isDiscarding(trees.entryPath(from).path(), path.path(), to.content());
        return new Change.Relocation(to.id(), path, isDiscarded ? Optional.of(to.revision()) : Optional.empty());
    }

    private boolean isLeaving(EntryId entry) {
        return moved.containsKey(entry)
                || deleted.stream().anyMatch(gone -> gone.id().equals(entry));
    }

    /// Returns the entry that has this name in the catalog, or [EntryId#ROOT] if the name is free. If the name is
    /// inside a directory that is not in the catalog yet, this method looks up the topmost such directory
    /// instead.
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

        boolean canHold(Item item) {
            return changes.size() < Proposal.GROUP_MAX
                    && contentBytes + bytesInLog(item) <= Limits.PROPOSAL_CONTENT_BYTES_MAX;
        }

        void add(Item item, Step.ProposedChange change) {
            changes.add(change);
            contentBytes += bytesInLog(item);
        }

        private static int bytesInLog(Item item) {
            return item.content().inlineBytes() + item.attributes().variableBytes();
        }
    }

    /// Proposes the new files and directories.
    ///
    /// A new directory is proposed together with as many of its files as fit into one proposal. The remaining
    /// files wait until the directory has a catalog entry. Without the entry id, a proposal could identify the
    /// directory only by name, which fails if the directory is renamed in the meantime.
    private void create(List<Step> steps) {
        Map<Inode, Group> groups = new HashMap<>();
        List<Item> topDown = new ArrayList<>(created);
        topDown.sort(Comparator.comparing((Item one) -> !one.content().isDirectory())
                .thenComparingInt(one -> depth(one.diskName())));
        for (Item item : topDown) {
            Inode directory = item.diskName().directory();
            boolean isKnown = directory.equals(Inode.ROOT) || trees.index().record(directory) != null;
            Group group = isKnown ? new Group() : groups.get(directory);
            if (group != null && group.canHold(item)) {
                group.add(item, proposed.creation(item));
                groups.put(item.inode(), group);
                if (isKnown) {
                    steps.add(new Step.Propose(group.changes));
                }
            }
        }
    }

    private static Step propose(Step.ProposedChange change) {
        return new Step.Propose(List.of(change));
    }

    private int depth(DiskName diskName) {
        return trees.above(diskName).size();
    }
}
