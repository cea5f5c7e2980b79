package dev.lockstep.history.erase;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.disk.content.CopyLeases;
import dev.lockstep.disk.content.ErasableCopies;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.replica.ReplicaStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Removes the erased bytes from this node's disk, after their records have been erased from the catalog. Every
/// stage is idempotent, so if the process is killed, a new instance starts again with the first stage. Not
/// thread-safe.
final class LocalErasure implements AutoCloseable {
    private static final Duration ANSWER_MAX = Duration.ofSeconds(10);

    /// The stages, in order. Each stage removes one source from which the erased bytes could reappear.
    private enum Stage {
        /// Discards the log. A restart would replay the small contents in the log, and a new member would receive
        /// them.
        LOG,
        /// Waits until the folder is up to date. An erased version in the folder would return to the history when
        /// the file is replaced.
        FOLDER,
        /// Erases the saved copies of reverted files. If a remaining copy begins with a stored content, that
        /// content is kept.
        UNDONE_COPIES,
        CONTENTS,
        /// Syncs the disk, because a power loss could otherwise undo the removals.
        SYNC
    }

    private final ErasingMember member;
    private final long erasedIndex;
    private final long dueIndex;
    private final Workspace.Scope scope;
    private final RecordedContents recorded;
    private final ContentSweep sweep;
    private final Deque<Stage> left = new ArrayDeque<>(List.of(Stage.values()));
    private @Nullable CompletableFuture<Void> synced;

    /// @param erasedIndex this node has already finished the erasures that were ordered up to this log index
    /// @param dueIndex see [dev.lockstep.cluster.catalog.records.ErasureProgress]
    LocalErasure(ErasingMember member, CopyLeases.Observer leases, long erasedIndex, long dueIndex) {
        this.member = member;
        this.erasedIndex = erasedIndex;
        this.dueIndex = dueIndex;
        this.scope = member.stores().index().workspace().scope();
        this.recorded = new RecordedContents(member.catalog(), scope);
        this.sweep = new ContentSweep(member, leases, recorded, scope);
    }

    long dueIndex() {
        return dueIndex;
    }

    boolean isDone() {
        return left.isEmpty();
    }

    /// Runs the remaining stages until a stage has to wait.
    ///
    /// @return whether the erasure has made progress
    boolean step() throws IOException, InterruptedException {
        int stages = left.size();
        while (!left.isEmpty() && finishes(left.getFirst())) {
            left.removeFirst();
        }
        return left.size() < stages || sweep.hasFurtherParts();
    }

    private boolean finishes(Stage stage) throws IOException, InterruptedException {
        return switch (stage) {
            case LOG -> member.consensus().discardUpTo(dueIndex);
            case FOLDER -> isFolderUpToDate();
            case UNDONE_COPIES -> eraseUndoneCopies();
            case CONTENTS -> sweep.step();
            case SYNC -> isSynced();
        };
    }

    /// Returns whether the folder is free of erased versions. A file that cannot be updated delays the erasure
    /// only if the version in the folder is an erased version.
    private boolean isFolderUpToDate() throws InterruptedException {
        ReplicaStatus status = Futures.awaitOrCancel(member.replica().compared(), ANSWER_MAX)
                        .isPresent()
                ? Futures.awaitOrCancel(member.replica().status(), ANSWER_MAX).orElse(null)
                : null;
        if (status == null
                || status.handledIndex() < dueIndex
                || status.isOlder()
                || !member.replica().isRepaired()) {
            return false;
        }
        Cursor<IndexRecord> files = member.stores().index().all();
        while (status.placedIndex() < dueIndex && files.hasNext()) {
            if (files.next().content() instanceof Content.File file && !recorded.contains(file.digest())) {
                return false;
            }
        }
        return true;
    }

    private boolean eraseUndoneCopies() throws IOException {
        FailPoint.ERASING_LOG.reach();
        ErasableCopies copies = member.stores().undone().erasable();
        Collection<Erasure> erasures = member.catalog()
                .walk(Catalog.View::erasures)
                .tailMap(erasedIndex, false)
                .values();
        if (!copies.erase(new ErasedPaths(erasures, recorded), scope)) {
            return false;
        }
        copies.forEachBase(recorded::add);
        return true;
    }

    private boolean isSynced() {
        if (synced == null || synced.isCompletedExceptionally()) {
            // Sync twice. A sync that is already in progress would satisfy the first request, even though it
            // began before the last removal.
            synced = member.replica()
                    .syncPoint(dueIndex)
                    .thenCompose(_ -> member.replica().syncPoint(dueIndex));
        }
        return synced.state() == Future.State.SUCCESS;
    }

    @Override
    public void close() {
        scope.close();
    }
}
