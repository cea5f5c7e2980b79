package dev.lockstep.replication.replica.outbound;

import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.DirectoriesAbove;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.reconcile.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Completes the description of the pending local changes with the facts that only a plan knows: whether there is
/// a step for each change, and what is blocking that step.
///
/// @param obstacles the obstacles that [ProposalChecks] has found
/// @param uncopied the files whose planned content is not on a majority yet
/// @param deletions for each directory, the sequence number of the first deletion at or below it. This is empty
///     unless a deletion is too large for one plan
record PlannedChanges(
        List<List<Step.ProposedChange>> groups,
        Set<Inode> planned,
        Map<Inode, HoldReason> obstacles,
        Set<Inode> uncopied,
        DirectoriesAbove<Long> deletions) {

    /// Returns the changes with the facts from the plan added.
    ///
    /// @param unplanned adds the obstacle to a change that has no step, or returns empty if no other change has
    ///     to wait for that change
    List<PendingChange<Inode>> addTo(
            List<PendingChange<Inode>> changes,
            Function<PendingChange<Inode>, Optional<PendingChange<Inode>>> unplanned) {
        Map<Inode, Completion> together = lastOfEachMove(changes);
        List<PendingChange<Inode>> facts = new ArrayList<>(changes.size());
        for (PendingChange<Inode> known : changes) {
            Inode file = known.subject();
            Completion last = together.get(file);
            PendingChange<Inode> change = last == null
                    ? known
                    : known.with(known.span().between(known.span().first(), last));
            if (obstacles.containsKey(file)) {
                facts.add(change.heldBy(obstacles.get(file)));
            } else if (change.kind() == ChangeKind.SKIPPED || change.obstacle().isPresent()) {
                facts.add(change);
            } else if (!planned.contains(file)) {
                unplanned.apply(change).ifPresent(facts::add);
            } else if (uncopied.contains(file)) {
                facts.add(change.heldBy(HoldReason.COPYING));
            } else {
                facts.add(mayMarkDeletion(change) ? change.heldBy(HoldReason.BULK_DELETION) : change);
            }
        }
        return facts;
    }

    /// Returns whether a new file has to wait for a large deletion at or below its directory. The file may be a
    /// marker that signals the end of the deletion. Other saved files do not wait for a large deletion.
    private boolean mayMarkDeletion(PendingChange<Inode> change) {
        return change.kind() == ChangeKind.NEW_FILE
                && change.ordered().isEmpty()
                && deletions
                        .get(change.path().parent())
                        .filter(sequence -> sequence < change.span().first().sequence())
                        .isPresent();
    }

    /// Returns the position of each renamed file in the order. Renames that depend on each other form one change,
    /// so they all get the position of the last rename.
    private Map<Inode, Completion> lastOfEachMove(List<PendingChange<Inode>> changes) {
        List<List<Inode>> moves =
                groups.stream().filter(Lineup::hasMove).map(Lineup::files).toList();
        Map<Inode, Completion> own = new HashMap<>();
        if (!moves.isEmpty()) {
            changes.forEach(change -> own.put(change.subject(), change.span().last()));
        }
        Map<Inode, Completion> together = new HashMap<>();
        for (List<Inode> files : moves) {
            Completion last = files.stream()
                    .map(file -> own.getOrDefault(file, Completion.EARLIEST))
                    .reduce(Completion.EARLIEST, Completion::max);
            files.forEach(file -> together.put(file, last));
        }
        return together;
    }
}
