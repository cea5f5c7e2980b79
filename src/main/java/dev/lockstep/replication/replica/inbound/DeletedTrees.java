package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.materialize.RemovedTrees;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.DeletedEntries;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.RemoteChange.Suspended;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Removes the deleted trees that are too large for a plan, a slice in each turn. A tree that has local changes, or
/// whose deletion may have to wait for another change, is left to the plans. Only the control loop uses this class.
public final class DeletedTrees implements TurnTaker {
    private static final long POLL_NANOS = 50_000_000;

    private final FolderTrees trees;
    private final DeletedEntries deleted;
    private final RemovedTrees removed;
    private final Scans scans;
    private final BooleanSupplier isRecovered;
    private final int sliceMax;
    private boolean hasResumed;
    private @Nullable CheckedTree candidate;

    private record CheckedTree(IndexRecord top, RemovedTrees.Check check) {}

    public DeletedTrees(FolderTrees trees, RemovedTrees removed, Scans scans, BooleanSupplier isRecovered) {
        this.trees = trees;
        this.deleted = trees.backlog().deleted();
        this.removed = removed;
        this.scans = scans;
        this.isRecovered = isRecovered;
        this.sliceMax = trees.observation().bounds().sliceMax();
    }

    @Override
    public void step(long nowNanos) {
        if (!hasResumed) {
            hasResumed = true;
            removed.resume();
        }
        if (!removed.isEmpty()) {
            removed.empty(sliceMax, path -> {
                scans.subtree(path);
                trees.backlog().requestComparison();
            });
            if (removed.isEmpty()) {
                deleted.emptied();
                trees.backlog().requestPlan();
            }
        }
        IndexRecord top = deleted.nextTree().map(trees.index()::main).orElse(null);
        if (top == null) {
            candidate = null;
            return;
        }
        if (candidate == null || !candidate.top().equals(top)) {
            candidate = new CheckedTree(top, removed.check(top.inode(), this::isDeleted));
        }
        advance(candidate, nowNanos);
    }

    private void advance(CheckedTree tree, long nowNanos) {
        if (!tree.check().advance(4 * sliceMax)) {
            deleted.extend(nowNanos);
        } else if (!isUnobstructed(tree.top())) {
            deleted.giveUp(nowNanos);
        } else if (hasNoPredecessor()) {
            if (tree.check().moveOut()) {
                deleted.removed(tree.check().entries(), nowNanos);
            } else {
                deleted.giveUp(nowNanos);
            }
        }
    }

    private boolean isDeleted(IndexRecord record) {
        return !record.revision().equals(Revision.NONE)
                && trees.catalog().read(view -> view.entry(record.id()) == null && !view.isReleased(record.id()));
    }

    /// Returns whether the tree has no local change, no successor and no ordered directory above it.
    private boolean isUnobstructed(IndexRecord top) {
        Observation observation = trees.observation();
        RelativePath path = trees.index().path(top);
        return path != null
                && isRecovered.getAsBoolean()
                && isDeleted(top)
                && trees.agreed().orderedAbove(path).isEmpty()
                && trees.catalog().read(view -> view.find(path).isEmpty())
                && Stream.concat(
                                trees.outgoing().names().stream(),
                                observation.differing().stream()
                                        .map(observation::item)
                                        .filter(Objects::nonNull)
                                        .map(Item::diskName))
                        .map(observation::path)
                        .noneMatch(changed -> changed != null && changed.startsWith(path))
                && path.equals(observation.path(top.diskName()));
    }

    /// Returns whether all other changes up to the deletion are in the folder, so that no ordering rule can
    /// apply.
    private boolean hasNoPredecessor() {
        IncomingChanges incoming = trees.incoming();
        return trees.backlog().isComplete()
                && incoming.deferred().isEmpty()
                && trees.catalog().appliedIndex() <= trees.backlog().handledIndex()
                && incoming
                        .inState(state -> state != Suspended.AWAITING_DIRECTORY && state != Suspended.REMOVING)
                        .stream()
                        .allMatch(id -> incoming.indexBefore(id) >= deleted.lastIndex());
    }

    @Override
    public long restNanos(long nowNanos) {
        if (!removed.isEmpty() || (candidate != null && !candidate.check().hasEnded())) {
            return 0;
        }
        return deleted.nextTree().isPresent() ? POLL_NANOS : NEVER;
    }
}
