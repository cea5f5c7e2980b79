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

/// Sorts the local changes that are ready to be proposed, and combines them into groups that are committed
/// together. The ordering rules determine the order. The catalog requires three things:
///
/// - A name is freed before it is used again.
/// - A directory is deleted after its entries.
/// - A file in a new directory is in the same proposal as the directory, or waits until the directory is
///   committed.
final class Lineup {
    private final List<List<Step.ProposedChange>> planned;
    private final FolderIndex index;
    private final Map<Inode, Integer> groupOf = new HashMap<>();

    /// Maps each file name to the group of changes that frees the name by a move or a deletion. Groups are
    /// identified by number. The next field maps each directory to the groups that remove entries from it.
    private final Map<DiskName, Integer> freedBy = new HashMap<>();

    private final Map<Inode, List<Integer>> emptiedBy = new HashMap<>();

    /// The result of [#arrange].
    ///
    /// @param groups the groups to propose, in order
    /// @param blocked the files that the ordering rules allow, but that depend on a change that is held back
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

    /// Returns whether any change in the group passes the test. This method is called very often, mostly for a
    /// single change, so it uses a loop instead of a slower stream.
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

    /// The working state of one call to [#arrange]. This class calls each resulting group of changes a "unit".
    private final class Arranging {
        private final Map<Inode, PendingChange<Inode>> allowed = new HashMap<>();
        private final Map<OrderPass.Batch, Integer> remaining = new HashMap<>();
        private final Set<OrderPass.Batch> open = new HashSet<>();
        private final List<List<Step.ProposedChange>> units = new ArrayList<>();

        /// Maps each input group of changes, by number, to the output group that received its first changes.
        /// The value is an index into `units`.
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

        /// Adds the change that creates a directory to the result, but not the moves of files into that
        /// directory. This avoids a deadlock: the moves may be waiting for an earlier new file, and that file
        /// waits until the directory is committed.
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

        /// Returns whether a new directory has to be committed before files are moved into it. Normally all
        /// moves into new directories are combined into one change. Inside an ordered directory, each move
        /// has to be ordered separately, which requires the target directory to be committed already.
        private boolean mustGoAhead(Step.ProposedChange change) {
            return mayGoAhead(change)
                    && Objects.requireNonNull(allowed.get(inode(change)))
                            .ordered()
                            .isPresent();
        }

        /// Adds the creation of a file to the result, together with the creation of its new parent
        /// directories. Other new directories from the same group of changes are added too, unless they are
        /// inside an ordered directory.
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

        /// Adds the groups of changes that have to be committed before `changes`. Such a group either frees a
        /// name that one of the changes reuses, or empties a directory that one of the changes deletes.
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

        /// Appends changes to the last output group, or starts a new output group. The changes of one
        /// [OrderPass.Batch] share an output group as long as they fit into one proposal.
        ///
        /// @return false if the changes have to be proposed together with their new directory, but the
        ///     directory's output group is already full or closed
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
