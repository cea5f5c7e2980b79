package dev.lockstep.retention;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.OldContent;
import dev.lockstep.content.Room;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Retention;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Evicts old contents from this node's history. [HistoryKeeper] runs a pass each minute (every ten minutes beyond
/// 10,000 contents) and when free space halves; a write that lacks room runs one too. A pass removes:
///
/// 1. contents older than the [Retention], by default 30 days;
/// 2. those of least [RetentionRank], until bytes and count fit the retention; it spares those younger than a minute;
/// 3. more of them, young ones too, until the history takes at most half of the space that is free without it.
///
/// It never removes a content that this node has yet to place. The content of a pending proposal is staged, not
/// history, for as long as its proposer claims it ([StagedSweep]). No peer is asked, so a pass may remove the last
/// copy of an old version. Thread-safe.
final class Pruner implements Room.Maker {
    /// Younger history stays, unless the disk needs the space.
    private static final Duration FRESH = Duration.ofMinutes(1);
    /// How far the file system's clock may be behind.
    private static final Duration TICK = Duration.ofSeconds(1);

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    /// While history fills less than this share of its bounds, it accepts copies of all contents.
    private static final double FULL = 0.8;

    /// The share of the disk that stays free while history grows with the folder.
    private static final long FREE_PART = 5;

    private static final Retention EVERYTHING = new Retention(Retention.FOR_EVER, Long.MAX_VALUE, Long.MAX_VALUE);

    private final Catalog catalog;
    private final ContentStore store;
    private final Supplier<Retention> configured;
    private final Supplier<CompletableFuture<Set<Digest>>> toPlace;
    private final BooleanSupplier isSyncingFailing;
    private final InstantSource clock;
    private final LongFunction<Duration> age;
    private volatile Last last;

    /// The state after the last call.
    ///
    /// @param leastWorth the lowest worth of a content that stayed when others had to be removed;
    ///     [Long#MAX_VALUE] if none stayed, [RetentionRank#NONE] if none had to be removed yet
    private record Last(Use use, Retention bounds, Room room, long leastWorth) {}

    /// The number and disk space of old contents.
    private record Use(long count, long bytes) {
        Use with(long diskBytes) {
            return new Use(count + 1, bytes + diskBytes);
        }

        Use without(OldContent one) {
            return new Use(count - 1, bytes - one.diskBytes());
        }

        boolean isWithin(Retention bounds) {
            return count <= bounds.countMax() && bytes <= bounds.bytesMax();
        }

        boolean isFarWithin(Retention bounds) {
            return count <= bounds.countMax() * FULL && bytes <= bounds.bytesMax() * FULL;
        }
    }

    /// @param toPlace completes with the contents that are still to be placed in the folder
    /// @param isSyncingFailing whether a power loss may leave only displaced contents
    /// @param clock for the worth of contents
    /// @param age how long ago a time of the file system was, in nanoseconds since 1970; whatever the wall clock
    ///     shows now, because contents are deleted by it
    Pruner(
            Catalog catalog,
            ContentStore store,
            Supplier<Retention> configured,
            Supplier<CompletableFuture<Set<Digest>>> toPlace,
            BooleanSupplier isSyncingFailing,
            InstantSource clock,
            LongFunction<Duration> age) {
        this.catalog = catalog;
        this.store = store;
        this.configured = configured;
        this.toPlace = toPlace;
        this.isSyncingFailing = isSyncingFailing;
        this.clock = clock;
        this.age = age;
        this.last = new Last(new Use(0, 0), configured.get(), new Room(0, 0, 0), RetentionRank.NONE);
    }

    long count() {
        return last.use().count();
    }

    long bytes() {
        return last.use().bytes();
    }

    // --- removing ---

    /// Whether free space has halved since the last call.
    boolean isRoomShrinking() throws IOException {
        Room now = store.room();
        Room before = last.room();
        return now.bytes() <= before.bytes() / 2 || now.files() <= before.files() / 2;
    }

    /// Whether free space has doubled since the last call, so that contents that had to be removed may fit again.
    boolean isRoomBack() throws IOException {
        Room now = store.room();
        Room before = last.room();
        return now.bytes() / 2 > before.bytes() || now.files() / 2 > before.files();
    }

    /// Runs one pass. With 0 bytes this is the regular pruning.
    @Override
    public boolean makeRoom(long bytes) throws IOException {
        try {
            Set<Digest> needed = toPlace.get().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
            return new Pass(needed).run(bytes) || store.room().bytes() >= bytes;
        } catch (TimeoutException busy) {
            return false;
        } catch (ExecutionException failed) {
            throw new IOException("it is not known which contents are needed", failed);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// One pass over all old contents.
    private final class Pass {
        private final Set<Digest> needed;
        private final Retention retention = configured.get();
        private Use use = new Use(0, 0);
        /// Contents that may be removed, in this order.
        private List<OldContent> candidates = List.of();

        Pass(Set<Digest> needed) {
            this.needed = needed;
        }

        /// @param wantedBytes to be free afterwards, in addition to the space that always stays free
        /// @return whether any content was removed
        boolean run(long wantedBytes) throws IOException {
            // `retention` is configured, `allowed` is that grown with the folder, and `kept` is `allowed` unless syncs
            // fail. `fitting` is the limit of the disk. `bounds` combines the limits for `admit`.
            synchronized (Pruner.this) {
                List<OldContent> all = store.old().list();
                all.forEach(one -> use = use.with(one.diskBytes()));
                candidates = all.stream().filter(this::isEvictable).toList();
                Retention allowed = allowed();
                Retention kept = isSyncingFailing.getAsBoolean() ? EVERYTHING : allowed;
                Predicate<OldContent> isSettled = one -> age(one).compareTo(FRESH) > 0;
                remove(isSettled.and(one -> age(one).compareTo(kept.age()) > 0));
                Retention fitting = fitting(wantedBytes);
                long leastWorth = last.leastWorth();
                if (!use.isWithin(kept) || !use.isWithin(fitting)) {
                    Map<Digest, Long> worth = sort(Math.min(kept.bytesMax(), fitting.bytesMax()));
                    thinOut(kept, isSettled);
                    remove(one -> !use.isWithin(fitting));
                    leastWorth = candidates.isEmpty()
                            ? Long.MAX_VALUE
                            : worth.getOrDefault(candidates.getFirst().digest(), RetentionRank.NONE);
                }
                Retention bounds = new Retention(
                        retention.age(),
                        Math.min(allowed.bytesMax(), fitting.bytesMax()),
                        Math.min(retention.countMax(), fitting.countMax()));
                last = new Last(use, bounds, store.room(), leastWorth);
                return use.count() < all.size();
            }
        }

        private Duration age(OldContent one) {
            return age.apply(one.sinceNanos());
        }

        /// Whether a content may be removed. One that became history after `needed` was determined may be needed.
        private boolean isEvictable(OldContent one) {
            Duration since = age(one);
            // It may have just left staging, while a proposal whose commit is on its way relies on this copy.
            boolean mayBeProposed = !one.wasPlaced() && since.compareTo(FRESH) <= 0;
            return !mayBeProposed && since.compareTo(TICK) > 0 && !needed.contains(one.digest());
        }

        private Retention allowed() throws IOException {
            if (!retention.isAsFolder()) {
                return retention;
            }
            Room room = store.room();
            long spare = room.bytes() + use.bytes() - room.diskBytes() / FREE_PART;
            return catalog.read(view -> new Retention(
                    retention.age(),
                    Math.max(retention.bytesMax(), Math.min(view.fileBytes(), spare)),
                    isCountGiven() ? retention.countMax() : Math.max(retention.countMax(), view.entries())));
        }

        private boolean isCountGiven() {
            return retention.countMax() != Retention.DEFAULT.countMax();
        }

        /// History may use half of the space that would be free without it. A content that cannot fit in any case
        /// is ignored, because removing others for it would be useless.
        private Retention fitting(long wantedBytes) throws IOException {
            Room room = store.room();
            long bytes = room.bytes() + use.bytes();
            long files = room.files() / 2 + use.count() / 2;
            return new Retention(retention.age(), (wantedBytes > bytes ? bytes : bytes - wantedBytes) / 2, files);
        }

        /// Sorts the candidates by worth. Contents that exceed the bound on their own come first.
        private Map<Digest, Long> sort(long bytesMax) {
            Map<Digest, Long> worth =
                    worth(candidates.stream().map(OldContent::digest).toList());
            candidates = candidates.stream()
                    .sorted(Comparator.comparing((OldContent one) -> one.diskBytes() <= bytesMax)
                            .thenComparingLong(one -> worth.getOrDefault(one.digest(), RetentionRank.NONE))
                            .thenComparingLong(OldContent::sinceNanos))
                    .toList();
            return worth;
        }

        /// Removes the contents of least worth. Those that are too young count as removed, so that no content of
        /// higher worth is removed in their place.
        private void thinOut(Retention bounds, Predicate<OldContent> isSettled) throws IOException {
            Set<OldContent> surplus = new HashSet<>();
            Use rest = use;
            for (OldContent one : candidates) {
                if (!rest.isWithin(bounds)) {
                    surplus.add(one);
                    rest = rest.without(one);
                }
            }
            remove(isSettled.and(surplus::contains));
        }

        private void remove(Predicate<OldContent> isToGo) throws IOException {
            List<OldContent> staying = new ArrayList<>();
            for (OldContent one : candidates) {
                if (isToGo.test(one) && !Thread.currentThread().isInterrupted()) {
                    store.old().remove(one.digest());
                    use = use.without(one);
                } else {
                    staying.add(one);
                }
            }
            candidates = staying;
        }
    }

    private Map<Digest, Long> worth(Collection<Digest> contents) {
        return catalog.walk(view -> RetentionRank.of(view, contents, clock.millis()));
    }

    // --- copies ---

    /// Selects the contents that this node should copy. While history is nearly full, it accepts only those of
    /// higher worth than one that it has. Others would be removed at once and copied again.
    ///
    /// @return is asked about each of the contents just before it would be copied
    Predicate<Content.File> welcome(List<Content.File> contents) {
        Map<Digest, Long> worth = new HashMap<>();
        return content -> admit(content, () -> {
            if (worth.isEmpty()) {
                worth.putAll(worth(contents.stream().map(Content.File::digest).toList()));
            }
            return worth.getOrDefault(content.digest(), RetentionRank.NONE);
        });
    }

    private synchronized boolean admit(Content.File content, LongSupplier worth) {
        Use with = last.use().with(OldContent.diskBytes(content.sizeBytes()));
        boolean isWelcome = with.isFarWithin(last.bounds())
                || (content.sizeBytes() < last.bounds().bytesMax() && worth.getAsLong() > last.leastWorth());
        if (isWelcome) {
            last = new Last(with, last.bounds(), last.room(), last.leastWorth());
        }
        return isWelcome;
    }
}
