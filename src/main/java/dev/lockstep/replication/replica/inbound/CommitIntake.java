package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Limits;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Passes applied commits to the control loop, with backpressure. The catalog must not get too far ahead of the
/// folder, because the file contents of the pending commits are held in memory. Other threads call [#applied] and
/// [#close], and only the control loop calls the remaining methods.
public final class CommitIntake {
    private static final int BYTES_MAX = HeapBudget.COMMITS.bytes();
    /// The maximum number of changes between two turns, so that one plan can write them all.
    private static final int WRITES_MAX = 1024;

    private static final Logger log = LoggerFactory.getLogger(CommitIntake.class);

    private final FolderIndex index;
    private final Observation observation;
    private final ContentStore contents;
    private final OpenProposals proposals;
    private final StepRetries retries;
    private final Backlog backlog;
    private final AgreedPaths agreed;
    private final Executor loop;

    private final Semaphore memoryPermits = new Semaphore(BYTES_MAX);
    private int takenBytes;
    private volatile boolean isClosed;
    /// The thread that releases the permits. A simulation applies the log on the same thread, which must not wait
    /// for itself.
    private volatile @Nullable Thread loopThread;

    public CommitIntake(
            FolderTrees trees, ContentStore contents, OpenProposals proposals, StepRetries retries, Executor loop) {

        this.index = trees.index();
        this.observation = trees.observation();
        this.contents = contents;
        this.proposals = proposals;
        this.retries = retries;
        this.backlog = trees.backlog();
        this.agreed = trees.agreed();
        this.loop = loop;
    }

    /// Receives one commit, in log order. Blocks while the catalog is too far ahead of the folder.
    public void applied(Applied applied) throws InterruptedException {
        if (isClosed) {
            return;
        }
        int bytes = Backlog.ENTRY_BYTES * (1 + applied.touched().size())
                + applied.contents().values().stream().mapToInt(Bytes::size).sum();
        long weight = Math.max(
                bytes, (long) BYTES_MAX / WRITES_MAX * applied.touched().size());
        int permits = Thread.currentThread().equals(loopThread) ? 0 : Math.clamp(weight, 0, BYTES_MAX);
        applied.contents().forEach((digest, content) -> contents.inline().add(digest, content, applied.logIndex()));
        loop.execute(() -> {
            take(applied);
            takenBytes += permits;
        });
        // Queue the commit before blocking. The control loop releases permits only after it has received every
        // applied commit, so the opposite order would deadlock.
        memoryPermits.acquire(permits);
    }

    /// Releases the memory permits of the commits received so far, which unblocks [#applied]. Call this while
    /// reconciliation is suspended.
    public void admitAll() {
        admit(takenBytes);
    }

    /// Like [#admitAll], after a plan or a slice of runs. Keeps as many permits as are needed for the queued files to
    /// stay in memory.
    public void admitMore() {
        // The contents of a commit are cached before it asks for its permits.
        long freeBytes = contents.inline().freeBytes() - Limits.COMMAND_BYTES_MAX;
        long surplus = backlog.queue().size() == 0 ? 0 : BYTES_MAX - freeBytes;
        boolean isFull = backlog.queue().size() > 0
                && backlog.incoming().deferred().isEmpty()
                && backlog.incoming().size() > backlog.windowMax() * 3L / 4;
        admit(isFull ? 0 : Math.clamp(takenBytes - surplus, 0, takenBytes));
    }

    private void admit(int bytes) {
        loopThread = Thread.currentThread();
        memoryPermits.release(bytes);
        takenBytes -= bytes;
    }

    public void close() {
        isClosed = true;
        memoryPermits.release(BYTES_MAX);
    }

    private void take(Applied applied) {
        FailPoint.COMMIT_TAKEN.pass();
        List<IndexRecord> decided = proposals.take(applied);
        if (!proposals.files().isEmpty()) {
            keepMovedAlong(applied);
        }
        // The commit has changed these entries, so writes that failed before may succeed now.
        applied.touched().forEach(id -> retries.renew(RetryKey.of(id)));
        backlog.committed(applied);
        if (decided.isEmpty() && applied.touched().size() > 1) {
            index.prefetch(applied.touched());
        }
        try (var _ = contents.stay()) {
            keepSuperseded(applied, decided);
            spill(contents);
        }
        backlog.handled(applied);
        backlog.settle(decided, applied);
        backlog.schedule(applied, !decided.isEmpty(), agreed);
    }

    /// Keeps files that another node has deleted while a user was moving their directory on this node. Each such
    /// file is proposed again as a new file. Call this before the cluster's answer to the move is processed.
    /// After that, the node can no longer tell whether the move or the deletion came first.
    private void keepMovedAlong(Applied applied) {
        List<EntryId> deleted = applied.touched().stream()
                .filter(id -> !applied.entries().containsKey(id))
                .toList();
        for (EntryId id : deleted) {
            for (IndexRecord record : index.of(id)) {
                Item item = observation.item(record.inode());
                if (item != null && Reconciler.isMovedAlong(index, observation, item)) {
                    index.remove(record.inode());
                    observation.see(item);
                    observation.addSurvivor(record.inode());
                    backlog.requestPlan();
                }
            }
        }
    }

    /// Saves a revision to the history if it was superseded before this node could write it to the folder. No
    /// file in the folder holds such a revision, so its content is taken from the log or from the staging
    /// directory.
    ///
    /// @param own the files that the commit has changed; empty unless this node proposed the commit
    private void keepSuperseded(Applied applied, List<IndexRecord> own) {
        Set<Content> deleted = applied.superseded().isEmpty()
                ? Set.of()
                : own.stream().map(IndexRecord::content).collect(Collectors.toSet());
        for (Applied.Superseded old : applied.superseded()) {
            Digest digest = old.content().digest();
            Bytes bytes = contents.inline().get(digest);
            try {
                if (bytes == null
                        && !deleted.contains(old.content())
                        && !contents.inFolder().isRecorded(old.entry(), old.content())) {
                    contents.staged().moveToHistory(digest);
                } else if (bytes != null && index.byContent(digest, 1).isEmpty()) {
                    contents.keepHistory(digest, bytes);
                }
            } catch (IOException failure) {
                // The file content is not lost: it stays in the Raft log until a checkpoint has saved it to
                // disk.
                log.atWarn()
                        .addKeyValue("cause", failure.toString())
                        .log("could not save a replaced version to the history yet");
            }
        }
    }

    /// Shrinks the in-memory cache of small files to its size limit. The cache holds file contents from the Raft
    /// log and from downloads. If an evicted file content is not on disk yet, it is written to the history.
    static void spill(ContentStore contents) {
        try {
            for (var one = contents.inline().takeSurplus();
                    one != null;
                    one = contents.inline().takeSurplus()) {
                if (!contents.isOnDisk(one.getKey())) {
                    contents.keepHistory(one.getKey(), one.getValue());
                }
            }
        } catch (IOException failure) {
            // The content is not lost: it can be downloaded from another node when it is needed.
            log.atWarn().addKeyValue("cause", failure.toString()).log("could not save a file's content to the history");
        }
    }
}
