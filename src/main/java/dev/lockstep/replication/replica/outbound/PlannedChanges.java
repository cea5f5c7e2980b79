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

/// Adds to the pending changes of this node the facts that only a plan has: whether it has a step for them, and the
/// obstacles of those steps.
///
/// @param obstacles see [ProposalChecks]
/// @param uncopied  the files whose planned contents no majority has
/// @param deletions during a deletion that is too large for one plan, the sequence number of its first event at or
///     below each directory; otherwise empty
record PlannedChanges(
        List<List<Step.ProposedChange>> groups,
        Set<Inode> planned,
        Map<Inode, HoldReason> obstacles,
        Set<Inode> uncopied,
        DirectoriesAbove<Long> deletions) {

    /// @param unplanned gives a change without a step its obstacle; empty if nothing is to wait for it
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

    /// Saves do not wait for a large deletion. A new file above it does: it may be the marker of its end.
    private boolean mayMarkDeletion(PendingChange<Inode> change) {
        return change.kind() == ChangeKind.NEW_FILE
                && change.ordered().isEmpty()
                && deletions
                        .get(change.path().parent())
                        .filter(sequence -> sequence < change.span().first().sequence())
                        .isPresent();
    }

    /// Renames that depend on each other are one change, which takes the position of the last of them.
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
