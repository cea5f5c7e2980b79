package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.UnplannedChanges;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RemoteChange.Held;
import dev.lockstep.replication.replica.core.RemoteChange.Lacking;
import dev.lockstep.replication.replica.core.RemoteChange.Suspended;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.SlowFiles;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.transfer.PeerContents;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Asks [OrderRules] which steps of a reconciliation plan may change the folder now, and in which order. One such
/// evaluation is called a pass, and its verdicts are kept until the next evaluation. Only the control loop uses
/// this class.
public final class PlacingOrder {
    /// The extra pause before a timer evaluates the ordering rules again. The value is a multiple of the time
    /// that the previous evaluation took.
    private static final int PAUSE = 10;

    private final FolderTrees trees;
    private final IncomingChanges incoming;
    private final StepRetries retries;
    private final LongSupplier clock;
    private final SlowFiles<EntryId> longFiles;
    private final UnplannedChanges<EntryId> unplanned = new UnplannedChanges<>();

    /// The entries that are blocked by a problem of their own, by path. Other entries may be waiting
    /// for them.
    private Map<RelativePath, EntryId> causes = new HashMap<>();

    private OptionalLong nextNanos = OptionalLong.empty();

    /// The start time of the running comparison between folder index and catalog; empty if none is running. The
    /// comparison may still find entries that were committed earlier.
    private OptionalLong comparingSinceNanos = OptionalLong.empty();

    public PlacingOrder(FolderTrees trees, PeerContents peers, StepRetries retries, LongSupplier clock) {
        this.trees = trees;
        this.incoming = trees.incoming();
        this.retries = retries;
        this.clock = clock;
        this.longFiles = new SlowFiles<>(peers::fetchingSpeed);
    }

    /// Returns the nanoseconds until the changes that are held back have to be checked again. Returns
    /// [Long#MAX_VALUE] if no timer is needed.
    long restNanos() {
        return nextNanos.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextNanos.getAsLong() - clock.getAsLong());
    }

    // --- the conditions of a pass ---

    /// Returns the reason to report if the plan has no step for an entry, and no local change explains that.
    HoldReason withoutStep(EntryId id) {
        if (retries.isExplained(RetryKey.of(id))) {
            return retries.obstacle(RetryKey.of(id));
        }
        return incoming.isSuspendedOutOfOrder(id) ? HoldReason.FETCHING : unplanned.reason(id);
    }

    boolean isFailing(EntryId id) {
        return retries.isFailing(RetryKey.of(id));
    }

    /// Returns whether a comparison of the folder index with the catalog is running and began less than 2 s ago.
    boolean isComparing() {
        return comparingSinceNanos.isPresent()
                && clock.getAsLong() - comparingSinceNanos.getAsLong() < OrderRules.OVERTAKE_AFTER_NANOS;
    }

    // --- the verdicts of the last pass ---

    /// Returns the unwritable entry that `id` is waiting for, or empty if there is none.
    Optional<EntryId> blocker(EntryId id) {
        return incoming.held(id)
                .map(one -> one.hold().cause())
                .filter(cause -> cause.reason() == HoldReason.UNWRITABLE || cause.reason() == HoldReason.NO_SPACE)
                .map(cause -> causes.get(cause.path()))
                .filter(cause -> !cause.equals(id));
    }

    /// Returns whether the entry is held back by a lasting problem, or is waiting for backlog entries that did
    /// not fit into memory.
    boolean isBlocked(EntryId id) {
        return incoming.held(id)
                .map(one -> one.hold().cause().reason())
                .filter(cause -> !cause.isTemporary() || cause == HoldReason.BACKLOG)
                .isPresent();
    }

    /// Returns whether the last evaluation of the ordering rules allowed later changes in an ordered directory to
    /// overtake the entry.
    boolean isPassedOver(EntryId id) {
        RemoteChange state = incoming.stateOf(id).orElse(null);
        return state instanceof Held held
                ? !held.hold().cause().reason().holdsOthers()
                : state instanceof RemoteChange.Ready ready && ready.isPassed();
    }

    // --- one pass ---

    /// Begins to evaluate the ordering rules for the steps of a reconciliation plan.
    Pass pass(Reconciler.Plan plan) {
        return new Pass(plan);
    }

    /// Sorts the steps of one reconciliation plan, and decides which steps may run now.
    final class Pass {
        private final long begunNanos = clock.getAsLong();
        private final RemoteChangeFacts changes;
        private final List<PendingChange<Lacking>> pending = new ArrayList<>();
        private final Set<EntryId> described = new HashSet<>();
        private final Map<EntryId, Held> nowHeld = new LinkedHashMap<>();
        private @Nullable OrderPass<Lacking> order;
        private boolean hasDeletion;
        private boolean hasReleased;

        private Pass(Reconciler.Plan plan) {
            comparingSinceNanos = trees.backlog().isComplete()
                    ? OptionalLong.empty()
                    : OptionalLong.of(comparingSinceNanos.orElse(begunNanos));
            this.changes = new RemoteChangeFacts(trees, plan, PlacingOrder.this, begunNanos);
        }

        long elapsedNanos() {
            return clock.getAsLong() - begunNanos;
        }

        /// Adds a step that changes the folder.
        ///
        /// @return false if the step is not subject to ordering, in which case the caller runs it immediately
        boolean add(Step step) {
            IndexRecord record = step instanceof Step.OnItem one
                    ? trees.index().record(one.item().inode())
                    : null;
            Entry entry = step instanceof Step.Create create
                    ? create.entry()
                    : record == null ? null : changes.entry(record.id());
            EntryId id = entry != null ? entry.id() : record == null ? null : record.id();
            PendingChange<Lacking> change = id == null || step instanceof Step.Resume
                    ? null
                    : changes.describe(new Lacking(id, entry, record, step)).orElse(null);
            if (id == null || change == null || !(change.ordered().isPresent() || hasOrderEverywhere(step, change))) {
                return false;
            }
            pending.add(change);
            described.add(id);
            hasDeletion |= change.kind() == ChangeKind.DELETION;
            return true;
        }

        private static boolean hasOrderEverywhere(Step step, PendingChange<Lacking> change) {
            return switch (step) {
                case Step.Create create -> change.kind() != ChangeKind.NEW_DIRECTORY && !create.hasTemporaryName();
                case Step.Replace _, Step.Remove _ -> true;
                case Step.Move _, Step.Exchange _ -> change.kind() != ChangeKind.OTHER;
                default -> false;
            };
        }

        /// Returns all pending changes in the order in which they should be tried. The result includes the
        /// entries for which the reconciliation plan has no step. Call this after the steps that need no
        /// ordering have run.
        ///
        /// @param lacksContent checks whether a file in an ordered directory still has to be downloaded. If
        ///     so, the other changes in the same [OrderPass.Batch] wait too
        List<OrderPass.Turn<Lacking>> sort(Function<PendingChange<Lacking>, Optional<HoldReason>> lacksContent) {
            // Suspended entries matter only to deletions and to changes in ordered directories.
            incoming.inState(state -> !(state instanceof Suspended) || (hasDeletion && Suspended.isOutOfOrder(state)))
                    .forEach(this::addWithoutStep);
            Set<RelativePath> ordered = pending.stream()
                    .flatMap(change -> change.ordered().stream())
                    .collect(Collectors.toSet());
            if (!ordered.isEmpty()) {
                hasReleased = trees.backlog()
                        .queue()
                        .releaseIf(path -> ordered.stream().anyMatch(path::startsWith));
                incoming.window().forEach(this::addWithoutStep);
            }
            Set<EntryId> slow = slowFiles();
            pending.replaceAll(change -> {
                boolean mayLack = change.ordered().isPresent()
                        && change.obstacle()
                                .filter(own -> !own.reason().meansNoStep() && own.reason() != HoldReason.NO_SPACE)
                                .isEmpty();
                PendingChange<Lacking> known =
                        mayLack ? lacksContent.apply(change).map(change::heldBy).orElse(change) : change;
                // A rename has to wait for the end of the scan, which may take long. Treat the rename like a slow
                // file, so that other changes can overtake it.
                boolean isSlow = slow.contains(change.subject().id())
                        || (known.has(HoldReason.NOT_PLANNED)
                                && OrderRules.isOverdue(known, begunNanos)
                                && !trees.observation().isComplete());
                return isSlow ? known.with(PendingChange.Pace.SLOW) : known;
            });
            pending.addAll(changes.skipped(pending));
            if (!pending.isEmpty()) {
                trees.backlog().queue().predecessors(hasDeletion).forEach(file -> pending.add(changes.describe(file)));
            }
            order = new OrderPass<>(
                    pending, reason -> reason == HoldReason.FETCHING || reason == HoldReason.NO_SPACE, begunNanos);
            return order.turns();
        }

        private void addWithoutStep(EntryId id) {
            boolean isOfInterest = !id.equals(EntryId.ROOT)
                    && (hasDeletion || !incoming.isSuspendedOutOfOrder(id))
                    && !incoming.is(id, Suspended.QUEUED);
            if (isOfInterest && described.add(id)) {
                changes.describe(
                                new Lacking(id, changes.entry(id), trees.index().main(id), null))
                        .ifPresent(pending::add);
            }
        }

        private Set<EntryId> slowFiles() {
            Map<EntryId, Long> inProgress = new HashMap<>();
            Map<EntryId, Long> sizes = new HashMap<>();
            for (PendingChange<Lacking> change : pending) {
                Lacking lacking = change.subject();
                Held before = incoming.held(lacking.id()).orElse(null);
                if (lacking.entry() != null
                        && lacking.entry().content() instanceof Content.File file
                        && (lacking.record() == null
                                || !lacking.record().content().equals(file))) {
                    if (before == null
                            ? incoming.isSuspendedOutOfOrder(lacking.id())
                            : before.hold().reason() == HoldReason.FETCHING || file.inlineBytes() == 0) {
                        inProgress.put(lacking.id(), file.sizeBytes());
                    } else if (file.inlineBytes() == 0) {
                        sizes.put(lacking.id(), file.sizeBytes());
                    }
                }
            }
            Set<EntryId> slow = new HashSet<>(longFiles.among(inProgress, begunNanos));
            sizes.entrySet().stream()
                    .filter(file -> longFiles.isCertainlyLong(file.getValue()))
                    .forEach(file -> slow.add(file.getKey()));
            return slow;
        }

        /// Returns whether the change may be applied to the folder now. If not, remembers why the change is
        /// held back.
        boolean admit(OrderPass.Turn<Lacking> turn) {
            if (Objects.requireNonNull(order).decide(turn) instanceof OrderVerdict.Hold hold) {
                hold(turn, hold);
                return false;
            }
            return true;
        }

        /// Marks an entry as still pending, because writing it has failed or needs a further reconciliation
        /// step.
        void failed(OrderPass.Turn<Lacking> turn, HoldReason reason) {
            hold(turn, Objects.requireNonNull(order).failed(turn, reason));
        }

        private void hold(OrderPass.Turn<Lacking> turn, OrderVerdict.Hold hold) {
            if (turn.change().kind() != ChangeKind.SKIPPED) {
                nowHeld.put(turn.change().subject().id(), new Held(turn.change(), hold));
            }
        }

        /// Returns whether the entry's name or content still differs from the catalog after a successful
        /// reconciliation step.
        boolean needsAnotherStep(Lacking lacking) {
            IndexRecord record =
                    lacking.step() instanceof Step.OnItem ? trees.index().main(lacking.id()) : null;
            return lacking.entry() != null && record != null && changes.isPending(lacking.entry(), record);
        }

        /// Ends the evaluation of the ordering rules, and stores which changes are held back.
        ///
        /// @param isQuiet true if the steps that ran have created no directory and freed no name
        /// @return whether another reconciliation plan may be able to run more steps
        boolean end(boolean isQuiet) {
            incoming.hold(Collections.unmodifiableMap(nowHeld), described);
            causes = new HashMap<>(changes.deferredHeads());
            Set<EntryId> withoutStep = new HashSet<>();
            nowHeld.forEach((id, one) -> {
                if (one.hold().cause().path().equals(one.change().path())) {
                    causes.put(one.change().path(), id);
                }
                if (one.hold().cause().reason().meansNoStep()
                        && one.change()
                                .obstacle()
                                .filter(own -> own.reason().meansNoStep())
                                .isPresent()) {
                    withoutStep.add(id);
                }
            });
            long nowNanos = clock.getAsLong();
            OptionalLong retryAt = Objects.requireNonNull(order).retryAt();
            nextNanos = retryAt.isPresent()
                    ? OptionalLong.of(retryAt.getAsLong() + (PAUSE + 1) * (nowNanos - begunNanos))
                    : retryAt;
            boolean isComplete =
                    trees.observation().isComplete() && trees.backlog().queue().size() == 0 && !hasReleased;

            return unplanned.update(withoutStep, isComplete, isComplete && isQuiet, nowNanos) || hasReleased;
        }
    }
}
