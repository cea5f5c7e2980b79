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

/// Combines the pending local changes with a reconciliation plan. For each change, this record knows whether the
/// plan proposes the change, and what is blocking it.
///
/// @param obstacles the reasons to hold back changes that [ProposalChecks] has found
/// @param uncopied the files whose content a majority of the voters does not have yet
/// @param deletions for each directory, the sequence number of the first deletion in or below the directory.
///     Empty unless there are too many deletions for one reconciliation plan
record PlannedChanges(
        List<List<Step.ProposedChange>> groups,
        Set<Inode> planned,
        Map<Inode, HoldReason> obstacles,
        Set<Inode> uncopied,
        DirectoriesAbove<Long> deletions) {
    /// Returns the changes, each marked with the reason why it cannot be proposed, if there is one.
    ///
    /// @param unplanned is called for each change that the reconciliation plan does not propose. It returns the
    ///     change marked with a reason, or empty to omit a change that no other change waits for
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

    /// Returns whether a new file has to wait for a large deletion in or below the file's directory. The file may
    /// be a marker that signals the end of the deletion. Other saved files do not wait for a large deletion.
    private boolean mayMarkDeletion(PendingChange<Inode> change) {
        return change.kind() == ChangeKind.NEW_FILE
                && change.ordered().isEmpty()
                && deletions
                        .get(change.path().parent())
                        .filter(sequence -> sequence < change.span().first().sequence())
                        .isPresent();
    }

    /// Returns the position at which each rename is sorted among the pending changes. Renames that depend on each
    /// other are committed as one change, so they all get the position of the last rename.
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
