package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.order.DirectoriesAbove;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.UnplannedChanges;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.ClosedFile;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.LocalChange.Held;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Decides which local changes are passed to [OpenProposals]. Every local change goes through this class. It collects
/// the facts about each change, asks [OrderRules] for a verdict, and proposes the changes that may be sent. A change
/// that is held back is checked again later. [ProposingRuns] brings the plain changes, which need no verdict. Only the
/// control loop uses this class.
///
/// The rules are evaluated twice for each reconciliation plan. The first evaluation runs before the plan, and
/// assumes that the plan will propose every change. Changes that would be held back even then are left out of the
/// plan. The second evaluation uses the finished plan, and its verdict is final.
public final class ProposalGate implements TurnTaker {
    /// The scan stops reading queued files while this many recently read files are held back.
    private static final int CROWD = 1024;

    /// The maximum interval between two checks of the files that are held back. Each check also makes the other
    /// servers keep their copies of those files for longer.
    private static final long PASS_NANOS_MAX = 5_000_000_000L;

    /// The extra pause before a timer evaluates the ordering rules again. The value is a multiple of the time
    /// that the previous evaluation took.
    private static final int PAUSE = 10;

    private final FolderTrees trees;
    private final StageTimes times;
    private final OpenProposals proposals;
    private final LocalChangeFacts changes;
    private final ProposalChecks checks;
    private final OlderDisks older;
    private final FirstTurn first;
    private final UnplannedChanges<Inode> unplanned = new UnplannedChanges<>();

    /// The result of [#select], kept until [#propose] is called; null at all other times.
    private @Nullable Selection selection;

    private OptionalLong nextNanos = OptionalLong.empty();
    private boolean isCrowded;
    private long wastedNanos;

    /// What the next reconciliation plan has to postpone, and what it has to include. See [Reconciler.Scope].
    public record Preselection(Set<Inode> held, Set<Inode> due) {}

    /// The result of evaluating the ordering rules before reconciliation.
    private static final class Selection {
        private final LocalChangeFacts.Survey survey;

        /// The new files that are held back. Reconciliation skips them entirely.
        private final Map<Inode, Held> parked = new HashMap<>();

        /// The other files that are held back, besides the new files in `parked`. Reconciliation postpones
        /// their renames and deletions, see [Reconciler.Scope].
        private final Set<Inode> held = new HashSet<>();

        /// For each directory, the sequence number of the first deletion in or below it. See [PlannedChanges].
        private final DirectoriesAbove<Long> deletions = new DirectoriesAbove<>();

        private final Set<Inode> due = new LinkedHashSet<>();
        private long tookNanos;

        private Selection(LocalChangeFacts.Survey survey) {
            this.survey = survey;
        }
    }

    public ProposalGate(
            FolderTrees trees,
            StageTimes times,
            LocalChangeFacts changes,
            ProposalChecks checks,
            OpenProposals proposals,
            FirstTurn first,
            OlderDisks older) {
        this.trees = trees;
        this.times = times;
        this.proposals = proposals;
        this.changes = changes;
        this.checks = checks;
        this.older = older;
        this.first = first;
    }

    @Override
    public void step(long nowNanos) {
        if (restNanos(nowNanos) == 0) {
            nextNanos = OptionalLong.empty();
            trees.backlog().requestPlan();
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return nextNanos.isPresent() ? Math.max(0, nextNanos.getAsLong() - nowNanos) : NEVER;
    }

    public FileKinds kinds() {
        return changes.kinds();
    }

    public boolean isCrowded() {
        return isCrowded;
    }

    /// Returns the part of the last evaluation's duration that was spent on changes that are waiting for the scan.
    public long wastedNanos() {
        return wastedNanos;
    }

    /// Lets the changes of the ordered directory with the most held-back changes proceed one by one until the scan is
    /// complete. Call this if the changes that belong together do not fit into memory.
    ///
    /// @return false if there is no such directory, or if its changes are split already
    public boolean splitLargestBatch() {
        return trees
                .outgoing()
                .held()
                .flatMap(one -> one.change().ordered().stream())
                .collect(Collectors.groupingBy(directory -> directory, TreeMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .filter(directory ->
                        4 * directory.getValue() >= trees.observation().items())
                .max(Map.Entry.comparingByValue())
                .map(largest -> changes.relaxed().split(largest.getKey()))
                .orElse(false);
    }

    /// Lets the edits of one split directory pass the files in the scan queue. Call this if the memory stays full, so
    /// that those files cannot be read.
    ///
    /// @return false if no directory has such edits
    public boolean releaseEdits() {
        return trees.outgoing()
                .held()
                .map(Held::change)
                .filter(change -> change.kind() == ChangeKind.EDIT && change.has(HoldReason.SKIPPED_VERSIONS))
                .flatMap(change -> change.ordered().stream())
                .sorted()
                .anyMatch(changes.relaxed()::releaseEdits);
    }

    // --- without a plan ---

    /// Returns whether changes may be proposed without a plan at all.
    boolean isOpenForRuns() {
        return first.isCaughtUp() && !proposals.isAnyEarlier() && kinds().live().isEmpty() && !older.isAny();
    }

    CloseOrder order() {
        return changes.order();
    }

    /// Returns those of the changes that nothing holds back but their order and their content.
    List<Step.ProposedChange> unobstructed(List<Step.ProposedChange> plain) {
        Map<Inode, HoldReason> obstacles =
                checks.obstacles(plain.stream().map(List::of).toList(), times.nowNanos());
        return plain.stream()
                .filter(one -> !obstacles.containsKey(one.agreed().getFirst().inode()))
                .toList();
    }

    /// Proposes a plain change that no earlier change holds back.
    ///
    /// @param file empty unless the change is a saved file
    void propose(Step.ProposedChange plain, PendingChange<Inode> facts, Optional<ClosedFile> file) {
        queue(List.of(plain), file.stream().toList(), List.of(facts));
    }

    // --- before a plan ---

    /// Evaluates the ordering rules before reconciliation. New files that would be held back anyway are excluded
    /// from the reconciliation plan.
    public Preselection select() {
        long nowNanos = times.nowNanos();
        Selection next = new Selection(changes.survey(nowNanos));
        OrderPass<Inode> pass = ProposalRound.pass(next.survey.changes(), nowNanos);
        SequencedMap<RelativePath, Content.File> overdue = new LinkedHashMap<>();
        int fresh = 0;
        for (OrderPass.Turn<Inode> turn : pass.turns()) {
            PendingChange<Inode> change = turn.change();
            OrderVerdict.Hold hold = pass.decide(turn) instanceof OrderVerdict.Hold one ? one : null;
            ClosedFile file = next.survey.closed(change.subject()).orElse(null);
            select(next, change, hold, file);
            if (hold != null && file != null) {
                fresh += !file.isReadAhead() && nowNanos - file.seenNanos() < OrderRules.OVERTAKE_AFTER_NANOS ? 1 : 0;
                if (change.has(HoldReason.COPYING) && file.item().content() instanceof Content.File content) {
                    if (change.pace() == PendingChange.Pace.BESIDE_BULK_COPY) {
                        overdue.putFirst(change.path(), content);
                    } else if (OrderRules.isOverdue(change, nowNanos)) {
                        overdue.putIfAbsent(change.path().parent(), content);
                    }
                }
            }
        }
        // Move the oldest delayed file of each directory to the head of the copy queue. A directory with few
        // changes then does not wait for a bulk copy elsewhere.
        overdue.sequencedValues().reversed().forEach(proposals.copies()::hurry);
        trees.outgoing().park(next.parked);
        isCrowded = fresh >= CROWD;
        next.tookNanos = times.nowNanos() - nowNanos;
        selection = next;
        return new Preselection(next.held, next.due);
    }

    private void select(
            Selection next, PendingChange<Inode> change, OrderVerdict.@Nullable Hold hold, @Nullable ClosedFile file) {
        if (change.kind() == ChangeKind.DELETION && (hold == null || hold.reason() != HoldReason.EARLIER_CHANGE)) {
            next.deletions.add(change.path().parent(), change.span().last().sequence());
        }
        if (change.kind() == ChangeKind.SKIPPED || change.kind() == ChangeKind.NEW_DIRECTORY) {
            // Never exclude a new directory from reconciliation. Otherwise the files in it would not be copied to
            // the voters in advance.
            return;
        }
        if (hold == null) {
            if (next.survey.isDeletionDue(change.subject())) {
                next.due.add(change.subject());
            }
            if (file == null && change.ordered().isPresent() && !proposals.isFull()) {
                // If very many files are missing, one reconciliation plan covers only some of them. Make sure
                // that the next plan covers this file.
                trees.outgoing().changed(change.subject());
            }
        } else if (file == null || !keepCopying(file)) {
            if (file != null && file.isNew() && file.item().isRead() && change.kind() == ChangeKind.NEW_FILE) {
                next.parked.put(change.subject(), new Held(change, hold, LocalChange.Wakeup.ORDER));
            } else {
                next.held.add(change.subject());
            }
        }
    }

    /// Makes the voters keep their copies of a large file whose change is held back. Large files are copied to
    /// the voters in advance, while their changes are still waiting.
    ///
    /// @return true if copying has not started yet. The file must then stay in the reconciliation plan
    private boolean keepCopying(ClosedFile file) {
        Item item = file.item();
        if (!item.isRead() || !(item.content() instanceof Content.File content) || content.inlineBytes() > 0) {
            return false;
        }
        proposals.copies().keep(content);
        IndexRecord record = file.isNew() ? null : trees.index().record(item.inode());
        return proposals.contents().lacksCopy(content)
                && !proposals.copies().isCopying(content)
                && (record == null || !item.hasContentOf(record));
    }

    // --- after a plan ---

    /// Evaluates the ordering rules for a finished reconciliation plan, and proposes the changes that may be
    /// sent.
    ///
    /// @param isFollowed whether another plan follows immediately
    public void propose(Reconciler.Plan plan, boolean isFollowed) {
        long nowNanos = times.nowNanos();
        Selection selected = Objects.requireNonNull(selection);
        selection = null;
        List<List<Step.ProposedChange>> all = plan.steps().stream()
                .filter(Step.Propose.class::isInstance)
                .map(step -> ((Step.Propose) step).changes())
                .toList();
        List<List<Step.ProposedChange>> groups = older.admit(all);
        Lineup lineup = new Lineup(groups, trees.index());
        (groups.isEmpty() ? all : groups)
                .forEach(group -> Lineup.files(group).forEach(file -> selected.survey.add(file, true)));
        Map<Inode, HoldReason> obstacles = checks.obstacles(groups, nowNanos);
        Set<Inode> uncopied = beginCopies(groups, obstacles.keySet(), selected.survey);
        List<PendingChange<Inode>> pending = selected.survey.changes();
        LiveFileOrder live = new LiveFileOrder(kinds().live()
                .holds(
                        pending,
                        file -> lineup.files().contains(file)
                                && !obstacles.containsKey(file)
                                && !uncopied.contains(file),
                        plan.isPartial()));
        live.addObstacles(groups, obstacles);
        PlannedChanges planned = new PlannedChanges(
                groups,
                lineup.files(),
                obstacles,
                uncopied,
                plan.isPartial() ? selected.deletions : new DirectoriesAbove<>());
        ProposalRound round = ProposalRound.decide(
                planned.addTo(pending, change -> withoutStep(change, plan, nowNanos)),
                lineup,
                unplanned::reason,
                nowNanos);
        boolean isFinal = !isFollowed
                && round.isQuiet()
                && trees.observation().isComplete()
                && proposals.files().isEmpty()
                && first.isCaughtUp();
        queue(live.join(round.groups()), round, selected.survey);
        selected.survey.events().forgetBefore(round.pending());
        followUp(round, selected, isFinal, nowNanos);
    }

    private void queue(List<List<Step.ProposedChange>> groups, ProposalRound round, LocalChangeFacts.Survey survey) {
        Set<Inode> timed = new HashSet<>();
        Map<Inode, PendingChange<Inode>> facts = new HashMap<>();
        round.pending().forEach(change -> facts.put(change.subject(), change));
        for (List<Step.ProposedChange> group : groups) {
            List<Inode> files = Lineup.files(group);
            queue(
                    group,
                    files.stream()
                            .filter(timed::add)
                            .flatMap(file -> survey.closed(file).stream())
                            .toList(),
                    files.stream().map(facts::get).filter(Objects::nonNull).toList());
        }
    }

    private void queue(List<Step.ProposedChange> group, List<ClosedFile> saved, List<PendingChange<Inode>> facts) {
        FailPoint.PROPOSING_PLANNED.pass();
        saved.forEach(file -> times.proposed(file.item().inode(), file.path(), file.queuedNanos()));
        proposals.add(group, facts);
    }

    /// Starts copying the large files among the changes to a majority of the voters.
    ///
    /// @return the files that have to wait for their copies
    private Set<Inode> beginCopies(
            List<List<Step.ProposedChange>> groups, Set<Inode> refused, LocalChangeFacts.Survey survey) {
        Set<Inode> uncopied = new HashSet<>();
        for (List<Step.ProposedChange> group : groups) {
            for (Step.ProposedChange change : group) {
                Inode file = change.change().first() instanceof Change.Put
                        ? change.agreed().getFirst().inode()
                        : null;
                if (file != null
                        && !refused.contains(file)
                        && !proposals.contents().ensureCopied(change)
                        && !survey.mayProposeWithoutContent(file)) {
                    uncopied.add(file);
                }
            }
        }
        return uncopied;
    }

    /// Marks a change as held back because the reconciliation plan does not propose it.
    ///
    /// Returns empty for the deletion of a directory during a large deletion. Directories are deleted last, and
    /// no change waits for an empty directory. A rename that is still waiting for the end of a long scan is
    /// marked as slow, so that other changes can overtake it.
    private Optional<PendingChange<Inode>> withoutStep(
            PendingChange<Inode> change, Reconciler.Plan plan, long nowNanos) {
        if (trees.disk().guard().isHaltedForAge()) {
            return Optional.of(change.heldBy(HoldReason.HALTED));
        }
        boolean isLate = !trees.observation().isComplete() && OrderRules.isOverdue(change, nowNanos);
        IndexRecord record = isLate || plan.isPartial() ? trees.index().record(change.subject()) : null;
        if (record != null
                && plan.isPartial()
                && change.kind() == ChangeKind.DELETION
                && record.content().isDirectory()) {
            return Optional.empty();
        }
        PendingChange<Inode> waiting = change.heldBy(unplanned.reason(change.subject()));
        return Optional.of(record != null && isLate ? waiting.with(PendingChange.Pace.SLOW) : waiting);
    }

    /// Remembers the changes that are held back, and schedules their next check.
    private void followUp(ProposalRound round, Selection selected, boolean isFinal, long begunNanos) {
        Map<Inode, Held> verdicts = new HashMap<>();
        Set<Inode> withoutStep = new HashSet<>();
        Set<RelativePath> awaitingReads = round.directoriesAwaitingReads();
        boolean isAnyUnconfirmed = false;
        int unscanned = 0;
        for (Held one : round.held()) {
            Inode file = one.change().subject();
            verdicts.put(file, one);
            HoldReason cause = one.hold().cause().reason();
            isAnyUnconfirmed |= cause == HoldReason.UNCONFIRMED;
            unscanned +=
                    cause == HoldReason.UNSCANNED || cause == HoldReason.UNCONFIRMED || cause == HoldReason.NOT_PLANNED
                            ? 1
                            : 0;
            boolean wasLeftOut = selected.parked.containsKey(file) || selected.held.contains(file);
            if (cause.meansNoStep()
                    && !wasLeftOut
                    && (one.change().has(HoldReason.NOT_PLANNED) || one.change().has(HoldReason.STUCK))) {
                withoutStep.add(file);
            }
            if ((cause == HoldReason.UNREAD_WRITES || cause == HoldReason.SKIPPED_VERSIONS)
                    && one.change().kind() != ChangeKind.SKIPPED
                    && changes.order().overlaps(one.change().path())) {
                one.change().ordered().ifPresent(awaitingReads::remove);
            }
            if (cause == HoldReason.NOT_PLANNED
                    || (cause == HoldReason.UNSCANNED && one.change().ordered().isPresent())) {
                // The scan has postponed reading a newer version of this file. The held-back change may depend on
                // that version, so read it now.
                changes.order().hurry(one.change().path());
            }
        }
        awaitingReads.forEach(changes.order()::awaitsRead);
        verdicts.remove(LocalChangeFacts.NO_FILE);
        trees.outgoing().hold(verdicts);
        trees.backlog()
                .requestPlanIf(unplanned.update(
                        withoutStep, trees.observation().isComplete(), isFinal && !isAnyUnconfirmed, begunNanos));
        long nowNanos = times.nowNanos();
        wastedNanos = unscanned < CROWD / 4
                ? 0
                : (selected.tookNanos + nowNanos - begunNanos)
                        * unscanned
                        / Math.max(unscanned, round.pending().size());
        long waitNanos = Math.min(PASS_NANOS_MAX, round.retryAt().orElse(nowNanos + PASS_NANOS_MAX) - nowNanos);
        nextNanos = round.held().isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(nowNanos + waitNanos + PAUSE * (selected.tookNanos + nowNanos - begunNanos));
    }
}
