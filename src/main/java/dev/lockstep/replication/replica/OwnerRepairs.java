package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Corrections;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Walks the folder index, and applies [Corrections] to the entries that nobody has changed. A walk begins when an
/// unknown account appears, when a scan finds something that can be corrected, and after an upgrade from 1.2. Only
/// the control loop uses this class.
///
/// Walks repeat until one finds nothing to do, so a correction that was interrupted or overtaken is made again.
final class OwnerRepairs implements TurnTaker {
    private static final int RECORDS_PER_TURN = 256;
    private static final long PAUSE_NANOS = 1_000_000_000L;
    /// The pause after a walk that has corrected nothing, as a multiple of the duration of that walk.
    private static final int REST = 20;

    private static final long REST_NANOS_MAX = 60 * PAUSE_NANOS;
    /// A walk waits while this many local changes are not committed, which bounds the changes that it adds.
    private static final int PENDING_MAX = 1000;
    /// The maximum number of remembered refusals. Further ones are attempted again in each walk.
    private static final int REFUSALS_MAX = 1000;

    private final Catalog catalog;
    private final Backlog backlog;
    private final ObservedFolder disk;
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Materializer materializer;
    private final BooleanSupplier isReady;
    private final BooleanSupplier isUndoing;
    /// The corrections that had no effect, because the node or the file system cannot make them.
    private final Set<Attempt> refusals = new HashSet<>();

    /// Whether the index was empty when the node started, so that no older release has written its records.
    private final boolean wasEmpty;

    private @Nullable IndexWalk walk;
    private boolean isDue;
    private boolean isRepaired;
    private boolean hadLongLists;
    private long nextNanos;

    /// What decides whether a correction can succeed.
    private record Attempt(long device, int owner, int group, String wantedOwner, int wantedGroupHash, int wantedMode) {
        static Attempt of(IndexRecord record) {
            Stamp left = record.stamp();
            Attributes agreed = record.attributes();
            return new Attempt(
                    left.device(),
                    left.owner(),
                    left.group(),
                    agreed.owner(),
                    agreed.group().hashCode(),
                    agreed.mode());
        }
    }

    private static final class IndexWalk {
        private final Corrections corrections;
        private final long begunNanos;
        private Inode last = Inode.ROOT;
        private boolean hasCorrected;
        private boolean hasSkipped;

        IndexWalk(Corrections corrections, long begunNanos) {
            this.corrections = corrections;
            this.begunNanos = begunNanos;
        }
    }

    /// @param isReady whether the node has caught up, and has scanned and recovered its folder since it started
    /// @param isUndoing whether this node reverts its local changes instead of proposing them
    OwnerRepairs(FolderTrees trees, Materializer materializer, BooleanSupplier isReady, BooleanSupplier isUndoing) {
        this.catalog = trees.catalog();
        this.backlog = trees.backlog();
        this.disk = trees.disk();
        this.index = trees.index();
        this.observation = trees.observation();
        this.owners = disk.owners();
        this.materializer = materializer;
        this.isReady = isReady;
        this.isUndoing = isUndoing;
        this.isRepaired = index.areOwnersRepaired();
        this.wasEmpty = index.entries() == 0;
        this.isDue = !isRepaired;
        this.hadLongLists = owners.hasLongLists();
    }

    @Override
    public void step(long nowNanos) {
        if (!isReady.getAsBoolean() || (nextNanos != 0 && nowNanos - nextNanos < 0)) {
            return;
        }
        nextNanos = nowNanos + PAUSE_NANOS;
        if (walk == null) {
            walk = begin(nowNanos);
        }
        if (walk != null && observation.items() < PENDING_MAX) {
            advance(walk, nowNanos);
        }
    }

    private @Nullable IndexWalk begin(long nowNanos) {
        boolean hasLongLists = owners.hasLongLists();
        boolean isWanted = owners.unset().takeCorrectable() || isDue || hasLongLists != hadLongLists;
        hadLongLists = hasLongLists;
        if (!isWanted) {
            return null;
        }
        owners.unset().beginReview();
        return new IndexWalk(new Corrections(owners, !isRepaired && !wasEmpty), nowNanos);
    }

    private void advance(IndexWalk current, long nowNanos) {
        List<IndexRecord> records = index.recordsBetween(current.last, null, RECORDS_PER_TURN);
        for (IndexRecord record : records) {
            correct(current, record);
            current.last = record.inode();
        }
        if (records.size() == RECORDS_PER_TURN) {
            nextNanos = nowNanos;
            return;
        }
        walk = null;
        isDue = current.hasCorrected || current.hasSkipped;
        owners.unset().endReview();
        if (!current.hasCorrected) {
            nextNanos += Math.min(REST * (nowNanos - current.begunNanos), REST_NANOS_MAX);
        }
        // Until the cluster's format is raised, this node may be downgraded, and 1.2 may write more entries.
        if (!isDue && !isRepaired && hadLongLists) {
            isRepaired = true;
            index.noteOwnersRepaired();
        }
    }

    private void correct(IndexWalk current, IndexRecord record) {
        Attributes agreed = record.attributes();
        Stamp left = record.stamp();
        boolean _ = owners.unset().review(agreed, left, record.diskName().name());
        Attributes completed = isUndoing.getAsBoolean() ? agreed : current.corrections.toReplicate(agreed, left);
        Optional<Precedent> precedent = current.corrections
                .toGive(agreed, left, disk.root().ownedByProcess(left), () -> directoryOf(record))
                .filter(_ -> !refusals.contains(Attempt.of(record)));
        if (completed.equals(agreed) && precedent.isEmpty()) {
            return;
        }
        Item item = observation.isDiffering(record.inode()) ? null : observation.item(record.inode());
        Entry entry = catalog.read(view -> view.entry(record.id()));
        if (item == null
                || record.intent().isPresent()
                || entry == null
                || !entry.attributes().isAllowedAs(agreed)) {
            current.hasSkipped = true;
        } else if (!completed.equals(agreed)) {
            // From here on, the difference is proposed like any local change.
            observation.see(item.with(completed));
            backlog.requestPlan();
            current.hasSkipped = true;
        } else {
            give(current, record, item, precedent.orElseThrow());
        }
    }

    private void give(IndexWalk current, IndexRecord record, Item item, Precedent precedent) {
        StepResult result = materializer.correctOwner(item, precedent);
        IndexRecord after = index.record(record.inode());
        if (result instanceof StepResult.Changed || result instanceof StepResult.Pending) {
            current.hasSkipped = true;
        } else if (after != null && !after.stamp().isAllowedAs(record.stamp())) {
            current.hasCorrected = true;
        } else if (refusals.size() < REFUSALS_MAX) {
            refusals.add(Attempt.of(record));
        }
    }

    private @Nullable Stamp directoryOf(IndexRecord record) {
        RelativePath path = index.path(record);
        return path == null ? null : disk.stat(path.parent());
    }

    @Override
    public long restNanos(long nowNanos) {
        return walk == null || !isReady.getAsBoolean() ? NEVER : Math.max(0, nextNanos - nowNanos);
    }
}
