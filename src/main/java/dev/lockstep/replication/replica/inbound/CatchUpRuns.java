package dev.lockstep.replication.replica.inbound;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.NEXT_TURN;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.replication.reconcile.PlainChanges;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.DeferredEntries.Deferred;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.FolderRules;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Downloads and creates the entries that a new or long absent node lacks, without plans. Only the control loop uses
/// this class.
///
/// In a backlog that exceeds the window, the entries that a full comparison has found wait for no other change, unless
/// they are in an ordered directory. Each of them is looked at before a plan would see it: once to request its content,
/// and again when that has arrived. Whatever is not a plain creation is left to the next plan.
public final class CatchUpRuns implements TurnTaker {
    /// On a slow disk, a turn creates files for at most this long.
    private static final long TURN_NANOS_MAX = 300_000_000;

    private final FolderTrees trees;
    private final Backlog backlog;
    private final Supplier<Reconciler.Folder> folder;
    private final Placer placer;
    private final NeededContents needed;
    private final BooleanSupplier isAllowed;
    private final LongSupplier clock;

    /// The entries that the last turn had no time for.
    private final List<EntryId> left = new ArrayList<>();

    private boolean wasScanned;

    /// @param isAllowed if it returns false, no change counts as plain
    public CatchUpRuns(
            FolderTrees trees,
            Supplier<Reconciler.Folder> folder,
            Steps steps,
            BooleanSupplier isAllowed,
            LongSupplier clock) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.folder = folder;
        this.placer = steps.placer();
        this.needed = steps.needed();
        this.isAllowed = isAllowed;
        this.clock = clock;
    }

    @Override
    public void step(long nowNanos) {
        left.forEach(id -> {
            boolean _ = backlog.incoming().resume(id, NEXT_TURN);
        });
        left.clear();
        // Until the first scan has ended, the folder may turn out to have the files already.
        wasScanned |= trees.observation().isComplete();
        List<EntryId> ids =
                isAllowed.getAsBoolean() && wasScanned ? backlog.incoming().uncomparedOutOfOrder() : List.of();
        if (ids.isEmpty()) {
            return;
        }
        boolean _ = trees.catalog().walk(ids, view -> {
            ids.forEach(new Turn(view)::take);
            return true;
        });
        placer.end();
        trees.index().write();
        needed.fetches().start(backlog.handledIndex(), !left.isEmpty());
        backlog.requestPlanIf(!backlog.incoming().uncomparedOutOfOrder().isEmpty());
    }

    @Override
    public long restNanos(long nowNanos) {
        return left.isEmpty() ? NEVER : 0;
    }

    private final class Turn {
        private final Catalog.View catalog;
        private final PlainChanges plain = new PlainChanges(folder.get());
        private final long untilNanos = clock.getAsLong() + TURN_NANOS_MAX;

        private Turn(Catalog.View catalog) {
            this.catalog = catalog;
        }

        private void take(EntryId id) {
            Entry entry = lacking(id);
            if (entry == null || !isIndependent(entry)) {
                return;
            }
            boolean writes = !needed.isLacking(entry) || isLacking(entry.parent());
            if (writes && clock.getAsLong() - untilNanos > 0) {
                backlog.incoming().suspend(id, NEXT_TURN);
                left.add(id);
            } else if (createParents(entry)) {
                create(entry);
            }
        }

        private boolean isLacking(EntryId id) {
            return !id.equals(EntryId.ROOT) && trees.index().main(id) == null;
        }

        private @Nullable Entry lacking(EntryId id) {
            return isLacking(id) ? catalog.entry(id) : null;
        }

        /// A directory may come after its files in the backlog. Returns whether the entry's directory exists.
        private boolean createParents(Entry entry) {
            Deque<Entry> above = new ArrayDeque<>();
            for (Entry at = lacking(entry.parent()); at != null; at = lacking(at.parent())) {
                above.push(at);
            }
            for (Entry directory : above) {
                backlog.loadDirectory(directory.id());
                if (isIndependent(directory)
                        && !(backlog.incoming().stateOf(directory.id()).orElse(null) instanceof Deferred)) {
                    create(directory);
                }
                if (isLacking(directory.id())) {
                    return false;
                }
            }
            return true;
        }

        /// Creates the entry, or requests its content.
        private void create(Entry entry) {
            Step step = plain.stepFor(catalog, entry.id(), entry).orElse(null);
            if (step != null && needed.isLacking(entry)) {
                boolean _ = needed.fetchAtOnce(step, entry);
            } else if (step != null && placer.placeInBatch(step).isEnabling()) {
                backlog.settle(entry.id(), entry, step);
            }
        }
    }

    /// A symlink has to wait for its target. An entry with a commit that the control loop has not received yet may have
    /// to wait for earlier commits.
    private boolean isIndependent(Entry entry) {
        return !(entry.content() instanceof Content.Symlink)
                && entry.changed().logIndex() <= backlog.handledIndex()
                && !FolderRules.FILES.contains(entry.name())
                && !hasFailed(entry)
                && trees.agreed().of(entry).map(trees.agreed()::orderedAbove).equals(Optional.of(Optional.empty()));
    }

    /// Plans repeat failed steps, with a backoff. For a file, waiting may only mean that it has been requested.
    private boolean hasFailed(Entry entry) {
        RetryKey key = RetryKey.of(entry.id());
        return entry.content().isDirectory()
                ? needed.retries().isWaiting(key)
                : needed.retries().isExplained(key);
    }
}
