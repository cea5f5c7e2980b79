package dev.lockstep.history;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.HistoryRecord;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.Room;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.Retention;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.transfer.ContentSearch;
import dev.lockstep.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maintains old contents in the background: copies those that too few nodes hold until a majority has them, and
/// runs the [Pruner]. Each node finds the contents that it should hold and lacks, see [Shortfall]. One thread
/// runs the rounds.
public final class HistoryKeeper {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    /// The pause while more superseded records wait, as after a start: a long history must not take minutes.
    private static final Duration BEHIND_PAUSE = Duration.ofMillis(50);

    /// Without commits, only other programs that fill the disk give a reason for a round.
    private static final Duration REST_MAX = Duration.ofSeconds(10);

    private static final int BATCH_RECORDS = 128;
    private static final int ASKED_FOR_MAX = 2 * BATCH_RECORDS;
    private static final Duration SWEEP_EVERY = Duration.ofMinutes(10);
    private static final Duration PRUNE_EVERY = Duration.ofMinutes(1);
    private static final Duration PRUNE_MANY_EVERY = Duration.ofMinutes(10);
    private static final long MANY = 10_000;
    private static final Logger log = LoggerFactory.getLogger(HistoryKeeper.class);

    private final Supplier<List<NodeId>> voters;
    private final Catalog catalog;
    private final LogProgress progress;
    private final ContentStore store;
    private final ContentSearch search;
    private final Pruner pruner;
    private final Retention retention;
    private final LongFunction<Duration> age;
    private final Shortfall shortfall;

    private @Nullable HistoryRecord last;
    /// The latest time of the records since the oldest one.
    private long latestMillis;

    private boolean isBehind;
    private long sweepAtNanos;
    /// Contents that were damaged on this node. It copies them again even if another node could.
    private Set<Digest> lost = Set.of();
    private long pruneAtNanos = System.nanoTime();

    /// @param age how long ago a time of the wall clock was, in nanoseconds since 1970, whatever the clock shows now
    public HistoryKeeper(
            NodeId self,
            Supplier<List<NodeId>> voters,
            Catalog catalog,
            LogProgress progress,
            ContentStore store,
            ContentSearch search,
            FolderReplica replica,
            Retention retention,
            InstantSource clock,
            LongFunction<Duration> age) {
        this.voters = voters;
        this.catalog = catalog;
        this.progress = progress;
        this.store = store;
        this.search = search;
        this.pruner =
                new Pruner(catalog, store, retention, replica::contentsToPlace, replica::isSyncingFailing, clock, age);
        this.retention = retention;
        this.age = age;
        this.shortfall = new Shortfall(self);
    }

    /// The disk space of this node's old contents. Any thread.
    public long bytes() {
        return pruner.bytes();
    }

    /// Frees disk space by removing old contents.
    public Room.Maker roomMaker() {
        return pruner;
    }

    /// Prunes and copies. With nothing left to do, waits for the next commit.
    ///
    /// @return the pause before the next round
    public Optional<Duration> round() throws InterruptedException {
        long seenIndex = catalog.appliedIndex();
        pruneAndCopy();
        if (!isBehind
                && shortfall.isEmpty()
                && !store.files().hasLost()
                && (last != null || catalog.read(view -> view.historyRecords() == 0))) {
            boolean _ = progress.await(seenIndex + 1, REST_MAX);
        }
        return Optional.of(isBehind ? BEHIND_PAUSE : PAUSE);
    }

    private void pruneAndCopy() {
        try {
            if (System.nanoTime() - pruneAtNanos >= 0 || pruner.isRoomShrinking()) {
                prune();
            }
            copyMissing();
        } catch (IOException failure) {
            log.atWarn().addKeyValue("cause", failure.toString()).log("copying or pruning old contents failed");
            pruneAtNanos = System.nanoTime() + PRUNE_EVERY.toNanos();
        }
    }

    private void prune() throws IOException {
        store.beginnings().dropOld(age);
        boolean _ = pruner.make(0);
        Duration rest = pruner.count() > MANY ? PRUNE_MANY_EVERY : PRUNE_EVERY;
        pruneAtNanos = System.nanoTime() + rest.toNanos();
    }

    // --- copying ---

    private void copyMissing() throws IOException {
        long nowNanos = System.nanoTime();
        shortfall.add(lacking(nextBatch(nowNanos)), nowNanos);
        List<Content.File> lacking = new ArrayList<>();
        for (Content.File content : shortfall.due(nowNanos, ASKED_FOR_MAX)) {
            if (store.has(content.digest())) {
                shortfall.settle(content.digest());
            } else {
                lacking.add(content);
            }
        }
        if (lacking.isEmpty()) {
            return;
        }
        Holders holders =
                search.holders(lacking.stream().map(Content.File::digest).toList());
        List<Content.File> mine = lacking.stream()
                .filter(content ->
                        shortfall.isMine(content.digest(), holders, voters.get()) || lost.contains(content.digest()))
                .toList();
        List<Content.File> welcome = pruner.welcome(mine);
        for (Content.File content : mine) {
            if (!welcome.contains(content)) {
                shortfall.settle(content.digest());
            } else if (search.copyToHistory(content, holders.of(content.digest()))) {
                shortfall.settle(content.digest());
                log.atDebug().addKeyValue("content", content.digest()).log("old content copied");
            }
        }
    }

    /// The records superseded since the last batch. Starts over with the oldest at intervals, and after damage.
    private List<HistoryRecord> nextBatch(long nowNanos) {
        HistoryRecord after = last;
        List<HistoryRecord> batch = catalog.read(view -> view.superseded(after, BATCH_RECORDS));
        isBehind = batch.size() == BATCH_RECORDS;
        if (!batch.isEmpty()) {
            last = batch.getLast();
        } else if (nowNanos - sweepAtNanos >= 0 || store.files().hasLost()) {
            last = null;
            latestMillis = 0;
            lost = store.files().takeLost();
            sweepAtNanos = nowNanos + SWEEP_EVERY.toNanos();
        }
        return batch;
    }

    private Collection<Content.File> lacking(List<HistoryRecord> batch) throws IOException {
        Map<Digest, Content.File> lacking = new LinkedHashMap<>();
        for (HistoryRecord line : batch) {
            boolean isFile = line.state().isPresent() && line.state().get().content() instanceof Content.File;
            // An undone version stays on the node that has undone it.
            if (isFile && line.what() != HistoryRecord.What.UNDONE && !isTooOld(line)) {
                Content.File file = (Content.File) line.state().get().content();
                if (!lacking.containsKey(file.digest()) && !store.has(file.digest())) {
                    lacking.put(file.digest(), file);
                }
            }
        }
        return lacking.values();
    }

    /// Whether the content is past its retention. It is then not copied from nodes that have yet to prune it.
    /// Records arrive in log order: none is older than one before it, even if the clock of its node was behind.
    private boolean isTooOld(HistoryRecord line) {
        latestMillis = Math.max(latestMillis, line.superseded().orElseThrow().clockMillis());
        return latestMillis != 0
                && age.apply(TimeUnit.MILLISECONDS.toNanos(latestMillis)).compareTo(retention.age()) > 0;
    }
}
