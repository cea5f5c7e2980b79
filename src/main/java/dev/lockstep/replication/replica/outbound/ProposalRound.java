package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.Obstacle;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.LocalChange.Held;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// The final verdicts of the ordering rules for one reconciliation plan, and the resulting groups of changes to
/// propose.
///
/// @param groups the groups to propose, in order
/// @param held the changes that are held back, in order
/// @param pending the changes that are held back or are being proposed now
/// @param isQuiet true if nothing is proposed that another change could depend on
/// @param retryAt see [OrderPass#retryAt]
record ProposalRound(
        List<List<Step.ProposedChange>> groups,
        List<Held> held,
        List<PendingChange<Inode>> pending,
        boolean isQuiet,
        OptionalLong retryAt) {
    /// The causes of a wait that no transfer, outcome or drain ends.
    private static final Set<HoldReason> AWAITING_READS = EnumSet.of(
            HoldReason.UNREAD_WRITES,
            HoldReason.UNSCANNED,
            HoldReason.SKIPPED_VERSIONS,
            HoldReason.NOT_PLANNED,
            HoldReason.STUCK);

    static OrderPass<Inode> pass(List<PendingChange<Inode>> changes, long nowNanos) {
        return new OrderPass<>(changes, HoldReason::holdsOthers, nowNanos);
    }

    /// Evaluates the ordering rules repeatedly, until every change that they allow can be proposed. An allowed
    /// change cannot be proposed if it depends on a held-back change, or if the rest of its [OrderPass.Batch] is
    /// held back. Such a change is held back too in the next iteration. The loop terminates because each
    /// iteration holds back more changes.
    ///
    /// @param unplanned returns the reason to report for a change that depends on a held-back change
    static ProposalRound decide(
            List<PendingChange<Inode>> changes, Lineup lineup, Function<Inode, HoldReason> unplanned, long nowNanos) {
        List<PendingChange<Inode>> facts = new ArrayList<>(changes);
        while (true) {
            OrderPass<Inode> pass = pass(facts, nowNanos);
            List<OrderPass.Turn<Inode>> sent = new ArrayList<>();
            List<Held> held = new ArrayList<>();
            Map<Inode, Obstacle> more = decide(pass, sent, held);
            Lineup.Arranged result = lineup.arrange(sent);
            sent.stream()
                    .map(OrderPass.Turn::change)
                    .filter(change -> result.blocked().contains(change.subject()))
                    .forEach(change ->
                            more.put(change.subject(), new Obstacle(change.path(), unplanned.apply(change.subject()))));
            if (more.isEmpty()) {
                List<PendingChange<Inode>> proposed = sent.stream()
                        .map(OrderPass.Turn::change)
                        .filter(change -> change.kind() != ChangeKind.SKIPPED)
                        .toList();
                return new ProposalRound(
                        result.groups(),
                        held,
                        Stream.concat(
                                        proposed.stream(),
                                        held.stream()
                                                .filter(one -> one.hold().reason() != HoldReason.STUCK)
                                                .map(Held::change))
                                .toList(),
                        proposed.stream().allMatch(change -> change.kind() == ChangeKind.OPEN_FILE),
                        pass.retryAt());
            }
            facts.replaceAll(
                    change -> more.containsKey(change.subject()) ? change.heldBy(more.get(change.subject())) : change);
        }
    }

    /// Returns the ordered directories in which changes are held back, and only the scan can release them.
    Set<RelativePath> directoriesAwaitingReads() {
        Set<RelativePath> directories = new HashSet<>();
        Set<PendingChange<Inode>> waiting = new HashSet<>();
        for (Held one : held) {
            if (one.change().ordered().isPresent()
                    && AWAITING_READS.contains(one.hold().cause().reason())) {
                directories.add(one.change().ordered().get());
                waiting.add(one.change());
            }
        }
        pending.stream()
                .filter(change -> change.ordered().isPresent() && !waiting.contains(change))
                .forEach(change -> directories.remove(change.ordered().orElseThrow()));
        return directories;
    }

    /// Evaluates the ordering rules once, and adds each change to `sent` or to `held`.
    ///
    /// @return the files that are held back although earlier changes of their [OrderPass.Batch] were allowed,
    ///     each with the cause. These files are waiting for a file outside their ordered directory
    private static Map<Inode, Obstacle> decide(
            OrderPass<Inode> pass, List<OrderPass.Turn<Inode>> sent, List<Held> held) {
        Set<OrderPass.Batch> begun = new HashSet<>();
        Map<Inode, Obstacle> splitting = new HashMap<>();
        for (OrderPass.Turn<Inode> turn : pass.turns()) {
            PendingChange<Inode> change = turn.change();
            if (!(pass.decide(turn) instanceof OrderVerdict.Hold hold)) {
                sent.add(turn);
                turn.batch().ifPresent(begun::add);
                continue;
            }
            held.add(new Held(change, hold, LocalChange.Wakeup.PLAN));
            boolean isBrief = hold.reason() == HoldReason.EARLIER_FILE || hold.reason() == HoldReason.UNSCANNED;
            if (isBrief
                    && change.obstacle().isEmpty()
                    && turn.batch().filter(begun::contains).isPresent()) {
                splitting.put(change.subject(), hold.cause());
            }
        }
        return splitting;
    }
}
