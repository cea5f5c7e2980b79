package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Arranges the planned changes that may be proposed. It sorts them into the order that the ordering rules have
/// chosen, and combines them into groups that are committed together. The catalog requires three things:
///
/// - A name is freed before it is used again.
/// - A directory is deleted after its entries.
/// - A file in a new directory is in the same proposal as the directory, or waits until the directory is
///   committed.
final class Lineup {
    private final List<List<Step.ProposedChange>> planned;
    private final FolderIndex index;
    private final Map<Inode, Integer> groupOf = new HashMap<>();

    /// For each name, the group that moves or deletes the entry with that name. `emptiedBy` lists the groups that
    /// remove entries from each directory.
    private final Map<DiskName, Integer> freedBy = new HashMap<>();

    private final Map<Inode, List<Integer>> emptiedBy = new HashMap<>();

    /// The result of [#arrange].
    ///
    /// @param groups the groups to propose, in order
    /// @param blocked the files that the ordering rules allow, but that depend on a change that is held
    record Arranged(List<List<Step.ProposedChange>> groups, Set<Inode> blocked) {}

    Lineup(List<List<Step.ProposedChange>> planned, FolderIndex index) {
        this.planned = planned;
        this.index = index;
        for (int group = 0; group < planned.size(); group++) {
            for (Step.ProposedChange change : planned.get(group)) {
                for (IndexRecord agreed : change.agreed()) {
                    groupOf.put(agreed.inode(), group);
                    IndexRecord before =
                            isMove(change) ? index.record(agreed.inode()) : isDeletion(change) ? agreed : null;
                    if (before != null) {
                        freedBy.put(before.diskName(), group);
                        emptiedBy
                                .computeIfAbsent(before.diskName().directory(), _ -> new ArrayList<>())
                                .add(group);
                    }
                }
            }
        }
    }

    static boolean hasMove(List<Step.ProposedChange> group) {
        return hasAny(group, Lineup::isMove);
    }

    static boolean hasDeletion(List<Step.ProposedChange> group) {
        return hasAny(group, Lineup::isDeletion);
    }

    /// Uses a loop instead of a stream for speed: every plan tests every group, and most groups have one change.
    private static boolean hasAny(List<Step.ProposedChange> group, Predicate<Step.ProposedChange> test) {
        for (Step.ProposedChange change : group) {
            if (test.test(change)) {
                return true;
            }
        }
        return false;
    }

    static boolean isMove(Step.ProposedChange change) {
        return change.change() instanceof Change.Move;
    }

    static boolean isDeletion(Step.ProposedChange change) {
        return Outcomes.kind(change.change()) == ProposalRecord.Effect.DELETE;
    }

    Set<Inode> files() {
        return groupOf.keySet();
    }

    static List<Inode> files(List<Step.ProposedChange> group) {
        List<Inode> files = new ArrayList<>(group.size());
        for (Step.ProposedChange change : group) {
            for (IndexRecord agreed : change.agreed()) {
                files.add(agreed.inode());
            }
        }
        return files;
    }

    /// @param sent the changes that the ordering rules allow to be proposed, in order
    Arranged arrange(List<OrderPass.Turn<Inode>> sent) {
        Arranging arranging = new Arranging(sent);
        sent.forEach(arranging::take);
        arranging.units.removeIf(List::isEmpty);
        return new Arranged(arranging.units, arranging.blocked);
    }

    /// The state of one call to [#arrange]. The groups of the result are called units here.
    private final class Arranging {
        private final Map<Inode, PendingChange<Inode>> allowed = new HashMap<>();
        private final Map<OrderPass.Batch, Integer> remaining = new HashMap<>();
        private final Set<OrderPass.Batch> open = new HashSet<>();
        private final List<List<Step.ProposedChange>> units = new ArrayList<>();

        /// For each planned group, the index of the unit that contains its first changes.
        private final Map<Integer, Integer> unitOf = new HashMap<>();

        private final Set<Inode> taken = new HashSet<>();
        private final Set<Inode> blocked = new HashSet<>();
        private int unitBytes;

        private Arranging(List<OrderPass.Turn<Inode>> sent) {
            for (OrderPass.Turn<Inode> turn : sent) {
                allowed.put(turn.change().subject(), turn.change());
                turn.batch().ifPresent(batch -> remaining.merge(batch, 1, Integer::sum));
            }
        }

        private void take(OrderPass.Turn<Inode> turn) {
            Inode file = turn.change().subject();
            Integer group = groupOf.get(file);
            if (group != null
                    && !taken.contains(file)
                    && !(isOfNewDirectory(group) ? takeNew(file, group) : takeWhole(group) || takeAhead(file, group))) {
                blocked.add(file);
            }
            turn.batch().ifPresent(batch -> {
                boolean _ = remaining.merge(batch, -1, Integer::sum) == 0
                        ? open.remove(batch)
                        : group != null && open.add(batch);
            });
        }

        private boolean isOfNewDirectory(int group) {
            List<Step.ProposedChange> changes = planned.get(group);
            return changes.size() > 1 && changes.getFirst().change() instanceof Change.Put;
        }

        private boolean takeWhole(int group) {
            List<Step.ProposedChange> changes = planned.get(group);
            return unitOf.containsKey(group)
                    || (allowed.keySet().containsAll(files(changes))
                            && !(hasMove(changes) && hasAny(changes, this::mustGoAhead))
                            && takeNeeded(group, changes)
                            && append(group, changes));
        }

        /// Adds a new directory without the moves into it. Those moves may be waiting for an earlier new file in
        /// the directory, and that file is planned only after the directory is committed.
        private boolean takeAhead(Inode directory, int group) {
            return planned.get(group).stream()
                    .filter(change -> mayGoAhead(change) && inode(change).equals(directory))
                    .anyMatch(change -> append(planned.size() + taken.size(), List.of(change)));
        }

        /// Returns whether the change creates a directory under a free name, in a parent that is already
        /// committed.
        private boolean mayGoAhead(Step.ProposedChange change) {
            if (!(change.change() instanceof Change.Put put && put.content().isDirectory())) {
                return false;
            }
            DiskName name = change.agreed().getFirst().diskName();
            return index.at(name) == null
                    && (name.directory().equals(Inode.ROOT) || index.record(name.directory()) != null);
        }

        /// Returns whether a new directory has to be committed before the moves into it. All moves into new
        /// directories form one change. In an ordered directory, each move needs its own position in the order,
        /// which is possible only after its target directory is committed.
        private boolean mustGoAhead(Step.ProposedChange change) {
            return mayGoAhead(change)
                    && Objects.requireNonNull(allowed.get(inode(change)))
                            .ordered()
                            .isPresent();
        }

        /// Adds a new file together with its new ancestors, and with the group's new directories that are not
        /// ordered.
        private boolean takeNew(Inode file, int group) {
            List<Step.ProposedChange> members = planned.get(group);
            if (isUnorderedDirectory(file)
                    && members.stream().map(Arranging::inode).anyMatch(this::isPulling)) {
                return true;
            }
            Set<Inode> needed = new HashSet<>(Set.of(file));
            List<Step.ProposedChange> changes = new ArrayList<>();
            for (Step.ProposedChange member : members.reversed()) {
                if (!taken.contains(inode(member))
                        && (needed.contains(inode(member)) || isUnorderedDirectory(inode(member)))) {
                    needed.add(member.agreed().getFirst().diskName().directory());
                    changes.addFirst(member);
                }
            }
            return takeNeeded(group, changes) && append(group, changes);
        }

        private static Inode inode(Step.ProposedChange put) {
            return put.agreed().getFirst().inode();
        }

        private boolean isUnorderedDirectory(Inode file) {
            PendingChange<Inode> change = allowed.get(file);
            return change != null
                    && change.kind() == PendingChange.ChangeKind.NEW_DIRECTORY
                    && change.ordered().isEmpty();
        }

        private boolean isPulling(Inode file) {
            return allowed.containsKey(file) && !isUnorderedDirectory(file);
        }

        /// First adds the groups that these changes depend on: those that free their names, and those that empty
        /// the directories that they delete.
        private boolean takeNeeded(int group, List<Step.ProposedChange> changes) {
            for (Step.ProposedChange change : freedBy.isEmpty() ? List.<Step.ProposedChange>of() : changes) {
                for (IndexRecord agreed : change.agreed()) {
                    List<Integer> needed = isDeletion(change)
                            ? emptiedBy.getOrDefault(agreed.inode(), List.of())
                            : Optional.ofNullable(freedBy.get(agreed.diskName())).stream()
                                    .toList();
                    if (!needed.stream().allMatch(other -> other >= group || takeWhole(other))) {
                        return false;
                    }
                }
            }
            return true;
        }

        /// Appends changes to the last unit or to a new unit. The changes of an unfinished batch share one unit,
        /// as long as they fit into one proposal.
        ///
        /// @return false if the changes depend on a new directory whose unit they can no longer join
        private boolean append(int group, List<Step.ProposedChange> changes) {
            int bytes = 0;
            for (Step.ProposedChange change : changes) {
                bytes += QueuedChanges.contentBytes(change);
            }
            Integer begun = unitOf.get(group);
            boolean fits = !units.isEmpty()
                    && units.getLast().size() + changes.size() <= Proposal.GROUP_MAX
                    && unitBytes + bytes <= Limits.PROPOSAL_CONTENT_BYTES_MAX;
            if (begun != null && (begun != units.size() - 1 || !fits)) {
                return false;
            }
            if (begun == null && (open.isEmpty() || !fits)) {
                units.add(new ArrayList<>());
                unitBytes = 0;
            }
            units.getLast().addAll(changes);
            unitBytes += bytes;
            unitOf.put(group, units.size() - 1);
            taken.addAll(files(changes));
            return true;
        }
    }
}
