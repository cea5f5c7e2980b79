package dev.lockstep.replica;

import dev.lockstep.content.ContentStore;
import dev.lockstep.content.InlineContents;
import dev.lockstep.failpoint.FailPoint;
import dev.lockstep.folder.Durability;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Digest;
import dev.lockstep.scan.Background;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checkpoints of the folder, called sync points: log indexes up to which this node no longer needs the log. Every
/// content that came with a commit up to there is in the folder, staged or in the history, and one sync of the file
/// systems has made them, the folder index and the catalog durable. The log is truncated only up to a sync point.
/// Owned by the control loop; a worker writes and syncs.
final class SyncPoints implements TurnTaker {
    /// Interval of sync points while anything depends on the log.
    private static final long EVERY_NANOS = 5_000_000_000L;
    private static final Logger log = LoggerFactory.getLogger(SyncPoints.class);

    private final FolderRoot folder;
    private final Durability durability;
    private final FolderIndex index;
    private final ContentStore contents;
    private final InlineContents inline;
    private final Backlog backlog;
    private final BooleanSupplier isRecovered;
    private final Background background;

    private final LongSupplier clock;
    private final List<Request> requests = new ArrayList<>();
    private final Set<Digest> released = new LinkedHashSet<>();
    private LongConsumer onSynced = logIndex -> {};
    private long syncedIndex;
    private long syncedWrites;
    private long lastNanos;
    private boolean isSyncing;
    private volatile boolean isFailing;

    private record Request(long logIndex, CompletableFuture<Void> done) {}

    /// A sync point under way.
    ///
    /// @param writes   of the folder index that it includes
    /// @param toStage  contents of entries that are still to be placed
    /// @param others   contents that may have been superseded before they were placed
    /// @param released private copies that the folder replaces
    private record Point(
            long logIndex, long writes, Map<Digest, Bytes> toStage, Map<Digest, Bytes> others, Set<Digest> released) {}

    SyncPoints(
            FolderStores stores,
            Backlog backlog,
            BooleanSupplier isRecovered,
            Background background,
            LongSupplier clock) {
        this.folder = stores.root();
        this.durability = stores.durability();
        this.index = stores.index();
        this.contents = stores.contents();
        this.inline = contents.inline();
        this.clock = clock;
        this.backlog = backlog;
        this.isRecovered = isRecovered;
        this.background = background;
        this.lastNanos = clock.getAsLong();
    }

    /// @param last    the log index of the last sync point of earlier runs
    /// @param onPoint receives the log index of each new one, on a worker
    void continueFrom(long last, LongConsumer onPoint) {
        syncedIndex = last;
        onSynced = onPoint;
    }

    /// Whether the last sync failed: after a power loss, revisions that were superseded since may be the only
    /// ones left.
    boolean isFailing() {
        return isFailing;
    }

    /// The proposal of a large file is decided. Its private copy is kept until the folder is durable.
    void release(Digest digest) {
        released.add(digest);
    }

    CompletableFuture<Void> request(long logIndex) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        background.loop().execute(() -> requests.add(new Request(logIndex, done)));
        return done;
    }

    /// A sync point that nobody requested ends where the folder is, so that contents about to be placed need not be
    /// staged.
    @Override
    public void step(long nowNanos) {
        long handledIndex = backlog.handledIndex();
        boolean isAsked = requests.stream().anyMatch(request -> request.logIndex() <= handledIndex);
        if (mayBegin() && (isAsked || restNanos(nowNanos) == 0)) {
            long placed = isAsked ? 0 : backlog.placedIndex();
            begin(placed > syncedIndex ? placed : handledIndex, placed > syncedIndex);
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        boolean isDirty = backlog.handledIndex() > syncedIndex || index.writes() > syncedWrites;
        return mayBegin() && isDirty ? Math.max(0, lastNanos + EVERY_NANOS - clock.getAsLong()) : NEVER;
    }

    private boolean mayBegin() {
        return !isSyncing && isRecovered.getAsBoolean() && backlog.isComplete();
    }

    private void begin(long logIndex, boolean isAllPlaced) {
        isSyncing = true;
        Map<Digest, Bytes> others = inline.between(syncedIndex, logIndex);
        Map<Digest, Bytes> toStage = new LinkedHashMap<>();
        Set<Digest> carried = isAllPlaced || others.isEmpty()
                ? Set.of()
                : inline.between(-1, Long.MAX_VALUE).keySet();
        for (Digest digest : backlog.awaited(carried)) {
            Bytes bytes = inline.get(digest);
            if (bytes != null && inline.placedIn(digest) == null) {
                toStage.put(digest, bytes);
                others.remove(digest);
            }
        }
        released.addAll(contents.takeCopied());
        Point point = new Point(Math.max(syncedIndex, logIndex), index.writes(), toStage, others, Set.copyOf(released));
        released.clear();
        background.run(() -> tryToSync(point), failure -> ended(point, failure));
    }

    private Optional<IOException> tryToSync(Point point) {
        try {
            write(point);
            FailPoint.SYNC_WRITTEN.reach();
            durability.sync();
            FailPoint.SYNC_DONE.reach();
            onSynced.accept(point.logIndex());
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
                if (!contents.stands(one.getKey())) {
                    contents.keepHistory(one.getKey(), one.getValue());
                }
            }
        }
    }

    private void ended(Point point, Optional<IOException> failure) {
        isSyncing = false;
        isFailing = failure.isPresent();
        lastNanos = clock.getAsLong();
        if (failure.isEmpty()) {
            syncedIndex = point.logIndex();
            dropPlaced(point);
            inline.forgetUpTo(point.logIndex());
            settleReleased(point);
            syncedWrites = point.writes();
            FailPoint.SYNC_RECORDED.pass();
            folder.disks().tidy(folder);
        } else {
            released.addAll(point.released());
            log.atWarn().addKeyValue("cause", failure.get().toString()).log("sync failed; log truncation postponed");
        }
        requests.removeIf(request -> {
            if (request.logIndex() > point.logIndex()) {
                return false;
            }
            boolean _ = failure.isEmpty()
                    ? request.done().complete(null)
                    : request.done().completeExceptionally(failure.get());
            return true;
        });
    }

    private void dropPlaced(Point point) {
        Set<Digest> waiting = backlog.awaited(point.toStage().keySet());
        for (Digest digest : point.toStage().keySet()) {
            // An entry counts as waiting until the plan after the one that placed it.
            try {
                if (inline.placedIn(digest) != null
                        || (!waiting.contains(digest) && backlog.deferred().isEmpty())) {
                    contents.dropStaged(digest);
                }
            } catch (IOException leftBehind) {
                log.atDebug().addKeyValue("cause", leftBehind.toString()).log("staged content not deleted");
            }
        }
    }

    private void settleReleased(Point point) {
        Set<Digest> waiting = backlog.awaited(point.released());
        for (Digest digest : point.released()) {
            try {
                if (!waiting.contains(digest)) {
                    contents.settle(digest);
                }
            } catch (IOException failure) {
                // It stays staged, where it is found, too.
                log.atDebug().addKeyValue("cause", failure.toString()).log("private copy not deleted");
            }
        }
    }
}
