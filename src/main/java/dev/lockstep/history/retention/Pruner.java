package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.content.space.Room;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Evicts old contents from this node's history. [HistoryKeeper] runs a pass each minute (every ten minutes beyond
/// 10,000 contents) and when free space halves; a write that lacks room runs one too. A pass removes:
///
/// 1. contents older than the [Retention], by default 30 days;
/// 2. those of least [RetentionRank], until bytes and count fit the retention; it spares those younger than a minute;
/// 3. more of them, young ones too, until the history leaves enough free space ([HistorySpace]). It
///    spares the [LastCopies] of each file's last version, unless the log needs their space; a new file waits instead.
///
/// It never removes a content that this node has yet to place. The content of a pending proposal is staged, not
/// history, for as long as its proposer claims it ([StagedSweep]). Thread-safe.
final class Pruner implements Room.Maker {
    /// Younger history stays, unless the disk needs the space.
    private static final Duration FRESH = Duration.ofMinutes(1);
    /// How far the file system's clock may be behind.
    private static final Duration TICK = Duration.ofSeconds(1);

    /// The contents that a pass has in memory. It reads the directory again for each further part.
    static final int PART_CONTENTS = 20_000;
    private static final int ASKED_AT_ONCE = 2048;
    /// While history fills less than this share of its bounds, it accepts copies of all contents.
    private static final double FULL = 0.8;

    private static final Retention EVERYTHING = new Retention(Retention.FOR_EVER, Long.MAX_VALUE, Long.MAX_VALUE);

    private final Catalog catalog;
    private final ContentStore store;
    private final Workspace workspace;
    private final PrunedVersions pruned;
    private final Supplier<Retention> configured;
    private final AwaitedContents awaited;
    private final OtherHolders otherHolders;
    private final BooleanSupplier isSyncingFailing;
    private final InstantSource clock;
    private final LongFunction<Duration> age;
    private volatile Last last;

    @FunctionalInterface
    interface OtherHolders {
        /// @return those of the contents that no other server is sure to keep
        Set<Digest> keptHere(List<Digest> contents);
    }

    /// The reasons for which a content may not be removed.
    ///
    /// @param isSyncingFailing whether a power loss may leave only displaced contents
    record Holds(AwaitedContents awaited, BooleanSupplier isSyncingFailing, OtherHolders otherHolders) {}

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

    /// @param clock for the worth of contents
    /// @param age how long ago a time of the file system was, in nanoseconds since 1970; whatever the wall clock
    ///     shows now, because contents are deleted by it
    Pruner(
            Catalog catalog,
            ContentStore store,
            FolderIndex index,
            Supplier<Retention> configured,
            Holds holds,
            InstantSource clock,
            LongFunction<Duration> age) {
        this.catalog = catalog;
        this.store = store;
        this.workspace = index.workspace();
        this.pruned = new PrunedVersions(index.historyNotes());
        this.configured = configured;
        this.awaited = holds.awaited();
        this.otherHolders = holds.otherHolders();
        this.isSyncingFailing = holds.isSyncingFailing();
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

    HistoryReach reach() {
        return catalog.read(view -> pruned.reach(view, clock.millis(), this::isTooOld));
    }

    /// Whether a version that was superseded at a time, in milliseconds since 1970, is past the retention.
    boolean isTooOld(long millis) {
        return millis != 0
                && age.apply(TimeUnit.MILLISECONDS.toNanos(millis))
                                .compareTo(configured.get().age())
                        > 0;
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
        try (Workspace.Scope scope = workspace.scope()) {
            return awaited.awaitCatalog()
                    && (new Pass(scope).run(bytes) || store.room().bytes() >= bytes);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// A content that may be removed. The natural order is that of removal.
    ///
    /// @param fits false if it exceeds the bound on its own
    private record Evictable(OldContent content, boolean fits, long worth) implements Comparable<Evictable> {
        private static final Comparator<Evictable> ORDER = Comparator.comparing(Evictable::fits)
                .thenComparingLong(Evictable::worth)
                .thenComparingLong(one -> one.content().sinceNanos())
                .thenComparing(one -> one.content().digest());

        @Override
        public int compareTo(Evictable other) {
            return ORDER.compare(this, other);
        }
    }

    @FunctionalInterface
    private interface EvictableVisitor {
        /// @return false to stop
        boolean visit(Evictable candidate) throws IOException;
    }

    /// One pass over all old contents.
    private final class Pass {
        private final Retention retention = configured.get();
        private final long begunNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        private Use use = new Use(0, 0);
        /// Contents that would have been removed if they were not so young.
        private Use spared = new Use(0, 0);

        private boolean hasRemoved;
        /// The part that is being visited.
        private List<Evictable> visited = List.of();
        private final Map<Digest, Boolean> lastCopies = new HashMap<>();

        private final Workspace.Scope scope;

        Pass(Workspace.Scope scope) {
            this.scope = scope;
        }

        /// @param wantedBytes to be free afterwards, in addition to the space that always stays free
        /// @return whether any content was removed
        boolean run(long wantedBytes) throws IOException {
            // `retention` is configured, `allowed` is that grown with the folder, and `kept` is `allowed` unless syncs
            // fail. `fitting` is the limit of the disk. `bounds` combines the limits for `admit`.
            synchronized (Pruner.this) {
                boolean keepsAll = isSyncingFailing.getAsBoolean();
                removeOlderThan(keepsAll ? EVERYTHING.age() : retention.age());
                HistorySpace space = new HistorySpace(retention, catalog.read(Catalog.View::largestSize));
                Retention allowed = space.allowed();
                Retention kept = keepsAll ? EVERYTHING : allowed;
                Retention fitting = space.fitting(roomWithoutHistory(), wantedBytes);
                long leastWorth =
                        use.isWithin(kept) && use.isWithin(fitting) ? last.leastWorth() : shrink(kept, fitting);
                Retention bounds = new Retention(
                        retention.age(),
                        Math.min(allowed.bytesMax(), fitting.bytesMax()),
                        Math.min(allowed.countMax(), fitting.countMax()));
                last = new Last(use, bounds, store.room(), leastWorth);
                pruned.save();
                return hasRemoved;
            }
        }

        private void removeOlderThan(Duration ageMax) throws IOException {
            inOrder(
                    one -> isSettled(one) && age(one).compareTo(ageMax) > 0,
                    one -> new Evictable(one, true, RetentionRank.NONE),
                    one -> {
                        remove(one, HistoryLimit.AGE);
                        return true;
                    });
        }

        /// Removes the contents of least worth.
        ///
        /// @return the lowest worth of a content that stays; [Long#MAX_VALUE] if none does
        private long shrink(Retention kept, Retention fitting) throws IOException {
            WorthTable worth = catalog.walk(view -> RetentionRank.ofAll(view, clock.millis(), scope));
            long bytesMax = Math.min(kept.bytesMax(), fitting.bytesMax());
            Function<OldContent, Evictable> ranking =
                    one -> new Evictable(one, one.diskBytes() <= bytesMax, worth.of(one.digest()));
            if (!use.isWithin(kept)) {
                inOrder(_ -> true, ranking, one -> thinOut(one, kept));
            }
            long[] leastWorth = {Long.MAX_VALUE};
            inOrder(this::isEvictable, ranking, one -> {
                if (use.isWithin(fitting)) {
                    leastWorth[0] = one.worth();
                    return false;
                }
                if (!isLastCopy(one) || store.isLogAtRisk()) {
                    remove(one, HistoryLimit.DISK);
                }
                return true;
            });
            return leastWorth[0];
        }

        /// Asks the peers about the next candidates, too.
        private boolean isLastCopy(Evictable one) {
            Digest content = one.content().digest();
            if (RetentionRank.isLastVersion(one.worth()) && !lastCopies.containsKey(content)) {
                List<Digest> next = visited.stream()
                        .dropWhile(other -> !other.equals(one))
                        .limit(ASKED_AT_ONCE)
                        .map(other -> other.content().digest())
                        .toList();
                Set<Digest> kept = otherHolders.keptHere(next);
                lastCopies.clear();
                next.forEach(other -> lastCopies.put(other, kept.contains(other)));
            }
            return RetentionRank.isLastVersion(one.worth()) && lastCopies.getOrDefault(content, false);
        }

        /// A content that is too young counts as removed, so that no content of higher worth is removed in its place.
        ///
        /// @return false if the rest is within the bounds without removing this one
        private boolean thinOut(Evictable one, Retention bounds) throws IOException {
            Use rest = new Use(use.count() - spared.count(), use.bytes() - spared.bytes());
            if (rest.isWithin(bounds)) {
                return false;
            }
            if (isSettled(one.content())) {
                remove(one, rest.bytes() > bounds.bytesMax() ? HistoryLimit.BYTES : HistoryLimit.COUNT);
            } else {
                spared = spared.with(one.content().diskBytes());
            }
            return true;
        }

        /// Visits the chosen contents in the order of removal, except those that are still to be placed.
        private void inOrder(
                Predicate<OldContent> isChosen, Function<OldContent, Evictable> ranking, EvictableVisitor visitor)
                throws IOException {
            Evictable after = null;
            do {
                after = visit(partAfter(after, isChosen, ranking), visitor);
            } while (after != null);
        }

        /// Reads the directory, which also measures [#use] again.
        private List<Evictable> partAfter(
                @Nullable Evictable after, Predicate<OldContent> isChosen, Function<OldContent, Evictable> ranking)
                throws IOException {
            FirstInOrder<Evictable> first = new FirstInOrder<>(Comparator.<Evictable>naturalOrder(), PART_CONTENTS);
            use = new Use(0, 0);
            store.old().forEach(one -> {
                use = use.with(one.diskBytes());
                Evictable candidate = isChosen.test(one) ? ranking.apply(one) : null;
                if (candidate != null && (after == null || candidate.compareTo(after) > 0)) {
                    first.add(candidate);
                }
            });
            return first.toList();
        }

        /// @return the last candidate if another part is to be visited, else null
        private @Nullable Evictable visit(List<Evictable> part, EvictableVisitor visitor) throws IOException {
            Set<Digest> needed = awaited.among(
                            part.stream().map(one -> one.content().digest()).collect(Collectors.toSet()))
                    .keySet();
            visited = part;
            for (Evictable one : part) {
                if (Thread.currentThread().isInterrupted()
                        || (!needed.contains(one.content().digest()) && !visitor.visit(one))) {
                    return null;
                }
            }
            return part.size() == PART_CONTENTS ? part.getLast() : null;
        }

        private void remove(Evictable one, HistoryLimit limit) throws IOException {
            store.old().remove(one.content().digest());
            pruned.add(one.content(), limit == HistoryLimit.AGE || RetentionRank.isLastOfQuietFile(one.worth()), limit);
            use = use.without(one.content());
            hasRemoved = true;
        }

        private Duration age(OldContent one) {
            return age.apply(one.sinceNanos());
        }

        /// As of the start of the pass: a content that has arrived since is not ranked.
        private boolean isSettled(OldContent one) {
            return age(one).minus(age.apply(begunNanos)).compareTo(FRESH) > 0;
        }

        /// Whether a content may be removed for free space. The commit that needs a very new one may
        /// not be in the catalog yet.
        private boolean isEvictable(OldContent one) {
            Duration since = age(one);
            // It may have just left staging, while a proposal whose commit is on its way relies on this copy.
            boolean mayBeProposed = !one.wasPlaced() && since.compareTo(FRESH) <= 0;
            return !mayBeProposed && since.compareTo(TICK) > 0;
        }

        private Room roomWithoutHistory() throws IOException {
            Room room = store.room();
            long files = Math.min(room.files(), Long.MAX_VALUE - use.count()) + use.count();
            return new Room(room.bytes() + use.bytes(), files, room.diskBytes());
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
