package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.compare.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes checkpoints of the folder, called sync points. A sync point is a log index up to which this node no
/// longer needs the log, and the log is truncated only up to a sync point.
///
/// First, the file contents of all commits up to that index are stored in the folder, in the staging directory or
/// in the history. Then one syncfs of each file system makes these contents, the folder index and the catalog
/// durable. Each sync point also stores the recovery information of [FolderAge] and [WaitingChanges].
///
/// Only the control loop uses this class. A worker does the writing and syncing.
public final class SyncPoints implements TurnTaker {
    /// The interval between checkpoints while there are writes that are not durable yet.
    private static final long EVERY_NANOS = 5_000_000_000L;
    /// The interval between checkpoints while local changes cannot be committed. It is shorter than usual because
    /// those changes exist only on this disk.
    private static final long STALLED_NANOS = 1_000_000_000L;
    private static final Logger log = LoggerFactory.getLogger(SyncPoints.class);

    private final FolderRoot folder;
    private final Durability durability;
    private final FolderIndex index;
    private final ContentStore contents;
    private final Notes notes;
    private final Backlog backlog;
    private final BooleanSupplier isRecovered;
    private final Background background;

    private final LongSupplier clock;
    private final List<Request> requests = new ArrayList<>();
    private final Set<Digest> released = new LinkedHashSet<>();
    private Consumer<SyncPoint> onSynced = _ -> {};
    private BooleanSupplier isStalled = () -> false;
    private long syncedIndex;
    private long syncedWrites;
    private long lastNanos;
    private boolean isSyncing;
    /// The reason why the last sync failed; null if it succeeded.
    private volatile @Nullable IOException failure;

    /// The recovery information that each checkpoint stores in addition to the file contents.
    public static final class Notes {
        private final FolderAge age;
        private final WaitingChanges waiting;
        /// The log index up to which the folder had all commits when the last successful sync began.
        private long placedIndex;

        public Notes(FolderAge age, WaitingChanges waiting) {
            this.age = age;
            this.waiting = waiting;
        }
    }

    private record Request(long logIndex, long sinceNanos, CompletableFuture<Void> done) {}

    /// A checkpoint that is in progress.
    ///
    /// @param writes the number of writes to the folder index that the checkpoint covers
    /// @param toStage the contents of the files that still have to be written to the folder
    /// @param others the remaining contents from the Raft log. Some of them may have been superseded before they
    ///     reached the folder
    /// @param released the staged copies that are no longer needed once the folder is durable
    private record Point(
            long logIndex, long writes, Map<Digest, Bytes> toStage, Map<Digest, Bytes> others, Set<Digest> released) {}

    public SyncPoints(
            FolderStores stores,
            Notes notes,
            Backlog backlog,
            BooleanSupplier isRecovered,
            Background background,
            LongSupplier clock) {
        this.folder = stores.root();
        this.durability = stores.durability();
        this.index = stores.index();
        this.contents = stores.contents();
        this.notes = notes;
        this.clock = clock;
        this.backlog = backlog;
        this.isRecovered = isRecovered;
        this.background = background;
        this.lastNanos = clock.getAsLong();
    }

    /// Continues from the last checkpoint of the previous run.
    ///
    /// @param last the log index of that checkpoint
    /// @param onPoint receives each new checkpoint, on a worker thread
    public void continueFrom(long last, Consumer<SyncPoint> onPoint) {
        syncedIndex = last;
        onSynced = onPoint;
    }

    /// Returns the reason why the last sync to disk failed, or empty if it succeeded. While syncs fail, a power
    /// loss could destroy the newest revisions on this node and leave only older revisions.
    public Optional<IOException> failure() {
        return Optional.ofNullable(failure);
    }

    /// Sets the condition under which checkpoints are made every second instead of every 5 s.
    ///
    /// @param stalled tells whether local changes are waiting because the cluster does not accept them
    public void hurryWhile(BooleanSupplier stalled) {
        isStalled = stalled;
    }

    /// Marks the staged copy of a large file for deletion, because the cluster has accepted or rejected the
    /// file's change. The copy is kept until the next checkpoint has made the file in the folder durable.
    public void release(Digest digest) {
        released.add(digest);
    }

    public CompletableFuture<Void> request(long logIndex) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        background.loop().execute(() -> requests.add(new Request(logIndex, clock.getAsLong(), done)));
        return done;
    }

    /// Begins a checkpoint if one was requested or is due. If possible, a checkpoint covers only the
    /// commits that are already in the folder. That avoids staging files that are about to be written to the
    /// folder anyway.
    @Override
    public void step(long nowNanos) {
        long handledIndex = backlog.handledIndex();
        OptionalLong asked = requests.stream()
                .filter(request -> isDue(request, nowNanos))
                .mapToLong(Request::logIndex)
                .max();
        boolean isAsked = asked.isPresent();
        if (!mayBegin() || !(isAsked || restNanos(nowNanos) == 0)) {
            return;
        }
        boolean areNotesNew = notes.waiting.write();
        if (areNotesNew || isAsked || isDirty()) {
            long placed = backlog.placedIndex();
            boolean isEnough = placed > syncedIndex && placed >= asked.orElse(0);
            begin(isEnough ? placed : handledIndex, isEnough);
        } else {
            lastNanos = clock.getAsLong();
        }
    }

    /// A request waits for a while if runs are still placing its commits.
    private boolean isDue(Request request, long nowNanos) {
        return request.logIndex() <= backlog.handledIndex()
                && (!backlog.queue().hasAnyUpTo(request.logIndex()) || nowNanos - request.sinceNanos() >= EVERY_NANOS);
    }

    @Override
    public long restNanos(long nowNanos) {
        boolean mayWait = notes.waiting.mayHaveChanged();
        if (!mayBegin() || !(mayWait || isDirty())) {
            return NEVER;
        }
        long everyNanos = mayWait && failure == null && isStalled.getAsBoolean() ? STALLED_NANOS : EVERY_NANOS;
        return Math.max(0, lastNanos + everyNanos - clock.getAsLong());
    }

    /// Returns whether a sync to disk may be needed. This is always true while local changes cannot be committed,
    /// because the folder may then contain changes that the scan has not read.
    private boolean isDirty() {
        return backlog.handledIndex() > syncedIndex || index.writes() > syncedWrites || isStalled.getAsBoolean();
    }

    /// Makes all writes durable. Call this after the control loop has ended.
    public void end() throws IOException {
        Map<Long, Long> generations = writeAge();
        durability.sync();
        index.notes().setGenerations(generations);
        notes.age.synced(generations, Math.max(notes.placedIndex, backlog.placedIndex()));
    }

    private Map<Long, Long> writeAge() {
        // An erasure changes only the history, and then requests a checkpoint.
        return backlog.isComplete() && (index.writes() > syncedWrites || !requests.isEmpty())
                ? notes.age.write(backlog.handledIndex(), notes.placedIndex)
                : Map.of();
    }

    private boolean mayBegin() {
        return !isSyncing && isRecovered.getAsBoolean() && backlog.isComplete();
    }

    private void begin(long logIndex, boolean isAllPlaced) {
        isSyncing = true;
        Map<Digest, Bytes> others = contents.inline().between(syncedIndex, logIndex);
        Map<Digest, Bytes> toStage = new LinkedHashMap<>();
        Set<Digest> carried = isAllPlaced || others.isEmpty()
                ? Set.of()
                : contents.inline().between(-1, Long.MAX_VALUE).keySet();
        for (Digest digest : backlog.awaited(carried)) {
            Bytes bytes = contents.inline().get(digest);
            if (bytes != null && contents.inline().placedIn(digest) == null) {
                toStage.put(digest, bytes);
                others.remove(digest);
            }
        }
        released.addAll(contents.staged().takeCopied());
        Point point = new Point(
                Math.max(syncedIndex, logIndex), index.writes(), toStage, others, new LinkedHashSet<>(released));
        released.clear();
        long placedIndex = backlog.placedIndex();
        Map<Long, Long> generations = writeAge();
        background.run(() -> tryToSync(point, generations), refusal -> {
            if (refusal.isEmpty()) {
                notes.placedIndex = Math.max(notes.placedIndex, placedIndex);
                notes.age.synced(generations, notes.placedIndex);
                notes.waiting.synced();
            }
            ended(point, refusal);
        });
    }

    private Optional<IOException> tryToSync(Point point, Map<Long, Long> generations) {
        try {
            write(point);
            FailPoint.SYNC_WRITTEN.reach();
            long beganNanos = clock.getAsLong();
            durability.sync();
            FailPoint.SYNC_DONE.reach();
            index.notes().setGenerations(generations);
            onSynced.accept(new SyncPoint(point.logIndex(), Duration.ofNanos(clock.getAsLong() - beganNanos)));
            return Optional.empty();
        } catch (IOException refused) {
            return Optional.of(refused);
        }
    }

    private void write(Point point) throws IOException {
        for (Map.Entry<Digest, Bytes> one : point.toStage().entrySet()) {
            contents.stage(one.getKey(), one.getValue());
        }
        try (var _ = folder.stay()) {
            for (Map.Entry<Digest, Bytes> one : point.others().entrySet()) {
                if (!contents.isOnDisk(one.getKey())) {
                    contents.keepHistory(one.getKey(), one.getValue());
                }
            }
        }
    }

    private void ended(Point point, Optional<IOException> refusal) {
        isSyncing = false;
        failure = refusal.orElse(null);
        lastNanos = clock.getAsLong();
        if (refusal.isEmpty()) {
            syncedIndex = point.logIndex();
            dropPlaced(point);
            contents.inline().forgetUpTo(point.logIndex());
            settleReleased(point);
            syncedWrites = point.writes();
            FailPoint.SYNC_RECORDED.pass();
            folder.disks().tidy(folder);
        } else {
            released.addAll(point.released());
            log.atWarn()
                    .addKeyValue("cause", refusal.get().toString())
                    .log("sync to disk failed; postponing log truncation");
        }
        requests.removeIf(request -> {
            if (request.logIndex() > point.logIndex()) {
                return false;
            }
            boolean _ = refusal.isEmpty()
                    ? request.done().complete(null)
                    : request.done().completeExceptionally(refusal.get());
            return true;
        });
    }

    private void dropPlaced(Point point) {
        Set<Digest> waiting = backlog.awaited(point.toStage().keySet());
        for (Digest digest : point.toStage().keySet()) {
            // A written entry stays in the backlog until reconciliation runs again, so `waiting` may include
            // file contents that are already in the folder.
            try {
                if (contents.inline().placedIn(digest) != null
                        || (!waiting.contains(digest)
                                && backlog.incoming().deferred().isEmpty())) {
                    contents.staged().drop(digest);
                }
            } catch (IOException leftBehind) {
                log.atDebug()
                        .addKeyValue("cause", leftBehind.toString())
                        .log("could not delete an unneeded file from the staging directory");
            }
        }
    }

    private void settleReleased(Point point) {
        Set<Digest> waiting = backlog.awaited(point.released());
        for (Digest digest : point.released()) {
            try {
                if (!waiting.contains(digest)) {
                    contents.staged().settle(digest);
                }
            } catch (IOException notDeleted) {
                // The copy remains in the staging directory, where it can still be found.
                log.atDebug().addKeyValue("cause", notDeleted.toString()).log("could not delete a staged copy");
            }
        }
    }
}
