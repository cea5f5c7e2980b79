package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Hands applied commits to the control loop, with backpressure: the catalog must not get so far ahead of the folder
/// that their contents fill the memory. [#applied] and [#close] are for other threads, the rest for the loop.
public final class CommitIntake {
    /// Memory that one change takes until its step is run, without its content.
    private static final int BYTES_EACH = 1024;

    private static final int BYTES_MAX = Backlog.ADMITTED_CHANGES_MAX * BYTES_EACH;

    private static final Logger log = LoggerFactory.getLogger(CommitIntake.class);

    private final NodeId node;
    private final FolderIndex index;
    private final Observation observation;
    private final ContentStore contents;
    private final OpenProposals proposals;
    private final StepRetries retries;
    private final Backlog backlog;
    private final Executor loop;
    private final LongSupplier clock;
    private final Semaphore room = new Semaphore(BYTES_MAX);
    private int takenBytes;
    private volatile boolean isClosed;

    public CommitIntake(
            NodeId node,
            FolderTrees trees,
            ContentStore contents,
            OpenProposals proposals,
            StepRetries retries,
            Executor loop,
            LongSupplier clock) {
        this.node = node;
        this.clock = clock;
        this.index = trees.index();
        this.observation = trees.observation();
        this.contents = contents;
        this.proposals = proposals;
        this.retries = retries;
        this.backlog = trees.backlog();
        this.loop = loop;
    }

    /// Takes one commit, in log order. Blocks while commits are far ahead of the folder.
    public void applied(Applied applied) throws InterruptedException {
        if (isClosed) {
            return;
        }
        int bytes = BYTES_EACH * (1 + applied.touched().size())
                + applied.contents().values().stream().mapToInt(Bytes::size).sum();
        int permits = Math.min(bytes, BYTES_MAX);
        applied.contents().forEach((digest, content) -> contents.inline().add(digest, content, applied.logIndex()));
        loop.execute(() -> {
            take(applied);
            takenBytes += permits;
        });
        // Block only now: nothing is planned before the loop has every commit of the catalog.
        room.acquire(permits);
    }

    /// Admits more commits: those before are planned, or nothing is planned for now.
    public void admitAll() {
        room.release(takenBytes);
        takenBytes = 0;
    }

    public void close() {
        isClosed = true;
        room.release(BYTES_MAX);
    }

    private void take(Applied applied) {
        FailPoint.COMMIT_TAKEN.pass();
        List<IndexRecord> decided = proposals.take(applied);
        if (!proposals.files().isEmpty()) {
            keepMovedAlong(applied);
        }
        // Failed steps may succeed now.
        applied.touched().forEach(id -> retries.renew(RetryKey.of(id)));
        backlog.positions().take(applied, id -> backlog.isComplete() && !backlog.contains(id));
        backlog.touched(
                applied.touched(), applied.logIndex(), applied.operation().map(OperationId::node));
        if (!applied.operation().map(OperationId::node).equals(Optional.of(node))) {
            backlog.deleted().take(applied, clock.getAsLong());
        }
        try (var _ = contents.stay()) {
            keepSuperseded(applied, decided);
            spill(contents);
        }
        backlog.handled(applied);
        backlog.settle(decided, applied, proposals.files());
    }

    /// A file that another node deletes while its directory is being moved here becomes a new file. To be called
    /// before the move is decided: afterwards the order of the two changes is unknown.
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
                    backlog.planIf(true);
                }
            }
        }
    }

    /// A revision that was superseded before it was placed here is in no file of this node: its content is copied
    /// from the log to the history.
    ///
    /// @param own the files of the commit, if this node has proposed it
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
                // Not lost: the log keeps it until a sync point has found it on disk.
                log.atWarn().addKeyValue("cause", failure.toString()).log("superseded content not yet in history");
            }
        }
    }

    /// Drops or writes to the history the small contents that exceed their memory: those from the log, and fetched
    /// ones.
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
            // Not lost: peers have it, and it is fetched when a step needs it.
            log.atWarn().addKeyValue("cause", failure.toString()).log("content from the log not saved to history");
        }
    }
}
