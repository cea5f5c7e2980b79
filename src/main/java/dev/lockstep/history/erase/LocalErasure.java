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

/// Removes erased file contents from this node's disk, after the catalog has removed their records. Every stage
/// is idempotent, so a restarted node simply begins again with the first stage. Not thread-safe.
final class LocalErasure implements AutoCloseable {
    private static final Duration ANSWER_MAX = Duration.ofSeconds(10);

    /// The stages, in order. Each stage removes one source from which the erased bytes could reappear.
    private enum Stage {
        /// Discards the Raft log, which contains the contents of small files. Otherwise, a restart would replay
        /// these contents, and a new member would receive them.
        LOG,
        /// Waits until the folder is up to date. If the folder still had an erased version, updating the file
        /// would move that version into the history again.
        FOLDER,
        /// Erases the copies that the node saved when it reverted local changes. A copy that remains may
        /// store only appended bytes, and refer to a stored file content for the rest. That file content is
        /// kept.
        UNDONE_COPIES,
        CONTENTS,
        /// Compacts the catalog and the folder index, whose files still contain the deleted records with their
        /// names and extended attributes.
        DATABASES,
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

    /// @param erasedIndex the log index of the last erasure that this node has already finished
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
            case DATABASES -> purgeDatabases();
            case SYNC -> isSynced();
        };
    }

    /// Returns whether the folder is free of erased file versions. Files that are merely out of date do not delay
    /// the erasure.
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

    private boolean purgeDatabases() throws IOException, InterruptedException {
        if (!member.catalog().purge()) {
            return false;
        }
        member.stores().index().purge();
        return true;
    }

    private boolean isSynced() {
        if (synced == null || synced.isCompletedExceptionally()) {
            // Request two disk syncs. The first request may be answered by a sync that was already running, and
            // that began before the last content was removed.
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
