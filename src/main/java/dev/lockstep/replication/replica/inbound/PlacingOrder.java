package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.FolderIndex;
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
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.LongFiles;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.inbound.RemoteChanges.Lacking;
import dev.lockstep.replication.transfer.PeerContents;
import java.util.ArrayList;
import java.util.Collection;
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
import org.jspecify.annotations.Nullable;

/// Lets [OrderRules] decide which steps of a plan may change the folder, and in which order. Remembers the verdicts
/// until the next plan. Owned by the control loop.
public final class PlacingOrder implements RemoteChanges.Conditions {
    /// The pause between two passes that no event has caused, as a multiple of their duration.
    private static final int PAUSE = 10;

    private final FolderTrees trees;
    private final Backlog backlog;
    private final FolderIndex index;
    private final StepRetries retries;
    private final LongSupplier clock;
    private final LongFiles<EntryId> longFiles;
    private final UnplannedChanges<EntryId> unplanned = new UnplannedChanges<>();

    /// The entries that the last pass has left pending.
    private Map<EntryId, HeldEntry> held = new LinkedHashMap<>();

    /// The entries that are the root causes of those holds, by their paths.
    private Map<RelativePath, EntryId> causes = new HashMap<>();

    /// The entries that the last pass has looked at.
    private Set<EntryId> seen = Set.of();

    private OptionalLong nextNanos = OptionalLong.empty();

    /// Since when index and catalog are compared: that may find earlier entries.
    private OptionalLong comparingSinceNanos = OptionalLong.empty();

    public record HeldEntry(PendingChange<Lacking> change, OrderVerdict.Hold hold) {}

    public PlacingOrder(FolderTrees trees, PeerContents peers, StepRetries retries, LongSupplier clock) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.index = trees.index();
        this.retries = retries;
        this.clock = clock;
        this.longFiles = new LongFiles<>(peers::fetchingSpeed);
    }

    /// Nanoseconds until a plan is due, [Long#MAX_VALUE] if no hold ends by itself.
    long restNanos() {
        return nextNanos.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextNanos.getAsLong() - clock.getAsLong());
    }

    // --- the conditions of a pass ---

    @Override
    public HoldReason withoutStep(EntryId id) {
        if (retries.isExplained(RetryKey.of(id))) {
            return retries.obstacle(RetryKey.of(id));
        }
        return retries.isPaused(RetryKey.of(id)) ? HoldReason.FETCHING : unplanned.reason(id);
    }

    @Override
    public boolean isHopeless(EntryId id) {
        return retries.isHopeless(RetryKey.of(id));
    }

    @Override
    public long sinceNanos(EntryId id) {
        HeldEntry before = held.get(id);
        return before == null ? clock.getAsLong() : before.change().span().sinceNanos();
    }

    @Override
    public boolean isComparing() {
        return comparingSinceNanos.isPresent()
                && clock.getAsLong() - comparingSinceNanos.getAsLong() < OrderRules.PATIENCE_NANOS;
    }

    // --- the verdicts of the last pass ---

    public Optional<HeldEntry> held(EntryId id) {
        return Optional.ofNullable(held.get(id));
    }

    Collection<HeldEntry> held() {
        return held.values();
    }

    /// The other entry that this one waits for, if that cannot be written.
    Optional<EntryId> blocker(EntryId id) {
        return held(id).map(one -> one.hold().cause())
                .filter(cause -> cause.reason() == HoldReason.UNWRITABLE || cause.reason() == HoldReason.NO_SPACE)
                .map(cause -> causes.get(cause.path()))
                .filter(cause -> !cause.equals(id));
    }

    /// Whether the entry waits for something that no step in the window will bring.
    boolean isBlocked(EntryId id) {
        return held(id).map(one -> one.hold().cause().reason())
                .filter(cause -> !cause.isTemporary() || cause == HoldReason.BACKLOG)
                .isPresent();
    }

    /// Whether later changes of its ordered directory have not waited for the entry.
    boolean isPassedOver(EntryId id) {
        return seen.contains(id)
                && held(id).map(one -> one.hold().cause().reason())
                        .filter(HoldReason::holdsOthers)
                        .isEmpty();
    }

    // --- one pass ---

    /// Begins with the steps of a plan.
    Pass pass(Reconciler.Plan plan) {
        return new Pass(plan);
    }

    /// The steps of one plan.
    final class Pass {
        private final long begunNanos = clock.getAsLong();
        private final RemoteChanges changes;
        private final List<PendingChange<Lacking>> pending = new ArrayList<>();
        private final Set<EntryId> described = new HashSet<>();
        private final Map<EntryId, HeldEntry> nowHeld = new LinkedHashMap<>();
        private @Nullable OrderPass<Lacking> order;
        private boolean hasDeletion;

        private Pass(Reconciler.Plan plan) {
            comparingSinceNanos = backlog.isComplete()
                    ? OptionalLong.empty()
                    : OptionalLong.of(comparingSinceNanos.orElse(begunNanos));
            this.changes = new RemoteChanges(trees, plan, PlacingOrder.this, begunNanos);
        }

        /// Adds a step on the folder.
        ///
        /// @return false if it has no order, and is to be run at once
        boolean add(Step step) {
            IndexRecord record =
                    step instanceof Step.OnItem one ? index.record(one.item().inode()) : null;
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
                case Step.Create _ -> change.kind() != ChangeKind.NEW_DIRECTORY;
                case Step.Replace _, Step.Remove _ -> true;
                case Step.Move _, Step.Exchange _ -> change.kind() != ChangeKind.OTHER;
                default -> false;
            };
        }

        /// Adds the entries without a step, and sorts all. Call this after the steps without an order have run.
        ///
        /// @param lacksContent asked about the files in ordered directories, whose batches wait for them
        List<OrderPass.Turn<Lacking>> sort(Function<PendingChange<Lacking>, Optional<HoldReason>> lacksContent) {
            // The entries of a directory that is being deleted can only hold back the changes of an ordered directory.
            Set<EntryId> deleting = backlog.deleted().held();
            backlog.dirty().entries().stream()
                    .filter(id -> !deleting.contains(id))
                    .forEach(this::addWithoutStep);
            if (pending.stream().anyMatch(change -> change.ordered().isPresent())) {
                backlog.dirty().entries().forEach(this::addWithoutStep);
            }
            Set<EntryId> slow = slowFiles();
            pending.replaceAll(change -> {
                boolean mayLack = change.ordered().isPresent()
                        && change.obstacle()
                                .filter(own -> !own.reason().isOfThePlan())
                                .isEmpty();
                PendingChange<Lacking> known =
                        mayLack ? lacksContent.apply(change).map(change::heldBy).orElse(change) : change;
                // A rename waits for the end of a scan, which may take long.
                boolean isSlow = slow.contains(change.subject().id())
                        || (known.has(HoldReason.NOT_PLANNED)
                                && OrderRules.isOverdue(known, begunNanos)
                                && !trees.observation().isComplete());
                return isSlow ? known.with(PendingChange.Pace.SLOW) : known;
            });
            pending.addAll(changes.skipped(pending));
            order = new OrderPass<>(
                    pending, reason -> reason == HoldReason.FETCHING || reason == HoldReason.NO_SPACE, begunNanos);
            return order.turns();
        }

        private void addWithoutStep(EntryId id) {
            boolean isOfInterest = !id.equals(EntryId.ROOT) && (hasDeletion || !retries.isPaused(RetryKey.of(id)));
            if (isOfInterest && described.add(id)) {
                changes.describe(new Lacking(id, changes.entry(id), index.main(id), null))
                        .ifPresent(pending::add);
            }
        }

        private Set<EntryId> slowFiles() {
            Map<EntryId, Long> underWay = new HashMap<>();
            Map<EntryId, Long> sizes = new HashMap<>();
            for (PendingChange<Lacking> change : pending) {
                Lacking lacking = change.subject();
                HeldEntry before = held.get(lacking.id());
                if (lacking.entry() != null
                        && lacking.entry().content() instanceof Content.File file
                        && (lacking.record() == null
                                || !lacking.record().content().equals(file))) {
                    if (before != null && (before.hold().reason() == HoldReason.FETCHING || file.inlineBytes() == 0)) {
                        underWay.put(lacking.id(), file.sizeBytes());
                    } else if (file.inlineBytes() == 0) {
                        sizes.put(lacking.id(), file.sizeBytes());
                    }
                }
            }
            Set<EntryId> slow = new HashSet<>(longFiles.among(underWay, begunNanos));
            sizes.entrySet().stream()
                    .filter(file -> longFiles.isCertainlyLong(file.getValue()))
                    .forEach(file -> slow.add(file.getKey()));
            return slow;
        }

        /// @return whether the step may run
        boolean admit(OrderPass.Turn<Lacking> turn) {
            if (Objects.requireNonNull(order).decide(turn) instanceof OrderVerdict.Hold hold) {
                hold(turn, hold);
                return false;
            }
            return true;
        }

        /// The step has failed, or the entry needs another one.
        void failed(OrderPass.Turn<Lacking> turn, HoldReason reason) {
            hold(turn, Objects.requireNonNull(order).failed(turn, reason));
        }

        private void hold(OrderPass.Turn<Lacking> turn, OrderVerdict.Hold hold) {
            if (turn.change().kind() != ChangeKind.SKIPPED) {
                nowHeld.put(turn.change().subject().id(), new HeldEntry(turn.change(), hold));
            }
        }

        /// Whether a step that has succeeded leaves the entry under another name than its own.
        boolean needsAnotherStep(Lacking lacking) {
            IndexRecord record = lacking.step() instanceof Step.OnItem ? index.main(lacking.id()) : null;
            return lacking.entry() != null
                    && record != null
                    && (changes.isMoved(lacking.entry(), record)
                            || !record.content().equals(lacking.entry().content()));
        }

        /// @param isQuiet whether no directory was made, and no name was freed
        /// @return whether another plan may run more steps
        boolean end(boolean isQuiet) {
            held = nowHeld;
            seen = described;
            causes = new HashMap<>(changes.deferredHeads());
            Set<EntryId> withoutStep = new HashSet<>();
            held.forEach((id, one) -> {
                if (one.hold().cause().path().equals(one.change().path())) {
                    causes.put(one.change().path(), id);
                }
                if (one.hold().cause().reason().isOfThePlan()
                        && one.change()
                                .obstacle()
                                .filter(own -> own.reason().isOfThePlan())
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
                    trees.observation().isComplete() && backlog.deleted().held().isEmpty();
            return unplanned.update(withoutStep, isComplete, isComplete && isQuiet, nowNanos);
        }
    }
}
