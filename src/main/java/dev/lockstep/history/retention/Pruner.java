package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.content.OuterHistory;
import dev.lockstep.disk.content.space.AvailableSpace;
import dev.lockstep.disk.content.space.Reservations;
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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Prunes the contents of old file versions from this node's history. Pruning only frees disk space on this node.
/// Unlike erased data, pruned data may still exist on other nodes and in the log. Thread-safe.
///
/// [HistoryKeeper] runs a pruning pass over all old contents every minute (every ten minutes if there are more
/// than 10,000 contents), and whenever the free space halves. A write that does not have enough free space also
/// runs a pass. A pass has three steps:
///
/// 1. It removes the contents that are older than the [Retention] allows, by default 30 days.
/// 2. It removes the contents with the lowest [RetentionRank] until the total size and count are within the
///    retention limits. Contents younger than a minute are spared.
/// 3. It removes more contents, including young ones, until enough disk space is free ([HistorySpace]). If no
///    other server keeps a file's last version ([LastCopies]), that version is pruned only to free space for the
///    Raft log, and not for a new file. If the [OuterHistory] is on another disk, each disk is only relieved of
///    its own contents.
///
/// A file content that this node still has to write to its folder is never removed. The content of a pending
/// proposal is not affected either, because such a content remains in the staging directory ([StagedSweep]).
final class Pruner implements AvailableSpace.Reclaimer {
    /// A file version is kept for at least this long after it enters the history, unless the disk is short of
    /// space.
    private static final Duration FRESH = Duration.ofMinutes(1);
    /// The maximum time by which file timestamps may lag behind the clock.
    private static final Duration TICK = Duration.ofSeconds(1);

    /// The maximum number of file contents that are held in memory while pruning. The history directory is read
    /// again for each further batch.
    static final int PART_CONTENTS = 20_000;
    private static final int ASKED_AT_ONCE = 2048;
    /// While the history uses at most this fraction of its limits, this node accepts any old file version from
    /// other nodes. Above that, it accepts only versions with a high enough [RetentionRank].
    private static final double FULL = 0.8;

    private static final Retention EVERYTHING = new Retention(Retention.UNLIMITED_AGE, Long.MAX_VALUE, Long.MAX_VALUE);

    private final Catalog catalog;
    private final ContentStore store;
    private final Workspace workspace;
    private final PrunedVersions pruned;
    private final Supplier<Retention> configured;
    private final Holds holds;
    private final InstantSource clock;
    private final LongFunction<Duration> age;
    private volatile Last last;
    /// The free space on the disk of the [OuterHistory] after the last pruning run.
    private volatile AvailableSpace outerRoom = new AvailableSpace(0, 0, 0);

    @FunctionalInterface
    interface OtherHolders {
        /// @return those of the given file contents that this server must keep, because no other server is
        ///     guaranteed to keep them
        Set<Digest> keptHere(List<Digest> contents);
    }

    /// The checks that can prevent a file content from being pruned.
    ///
    /// @param isSyncingFailing reports whether fsync is failing. If so, a power loss could destroy the new
    ///     versions in the folder, and only the old versions in the history would remain
    record Holds(AwaitedContents awaited, BooleanSupplier isSyncingFailing, OtherHolders otherHolders) {}

    /// The size and the limits of the history. The values are updated after each pruning run, and whenever a file
    /// content is copied from another node.
    ///
    /// @param leastWorth the lowest [RetentionRank] that was kept when the history last exceeded its limits. It
    ///     is [Long#MAX_VALUE] if nothing was kept, and [RetentionRank#NONE] if nothing had to be pruned yet
    private record Last(Use use, Retention bounds, AvailableSpace room, long leastWorth) {}

    /// The number of old file contents and their disk usage.
    private record Use(long count, long bytes) {
        Use with(long diskBytes) {
            return new Use(count + 1, bytes + diskBytes);
        }

        Use without(OldContent one) {
            return new Use(count - 1, bytes - one.diskBytes());
        }

        Use without(Use other) {
            return new Use(count - other.count, bytes - other.bytes);
        }

        boolean isWithin(Retention bounds) {
            return count <= bounds.countMax() && bytes <= bounds.bytesMax();
        }

        boolean isFarWithin(Retention bounds) {
            return count <= bounds.countMax() * FULL && bytes <= bounds.bytesMax() * FULL;
        }
    }

    /// @param clock the wall clock, which is needed to compute each [RetentionRank]
    /// @param age converts a file timestamp (in nanoseconds since 1970) to the time that has elapsed since. The
    ///     result must be unaffected by jumps of the wall clock, because file versions are pruned by their age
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
        this.holds = holds;
        this.clock = clock;
        this.age = age;
        this.last = new Last(new Use(0, 0), configured.get(), new AvailableSpace(0, 0, 0), RetentionRank.NONE);
    }

    long count() {
        return last.use().count();
    }

    /// Returns whether the history exceeds its limits, for example because some versions were too young to prune.
    boolean isOverLimit() {
        return !last.use().isWithin(last.bounds());
    }

    long bytes() {
        return last.use().bytes();
    }

    HistoryReach reach() {
        return catalog.read(view -> pruned.reach(view, clock.millis(), this::isTooOld));
    }

    /// Returns whether a version has exceeded `history-age`, given the time at which the version was superseded
    /// (in milliseconds since 1970).
    boolean isTooOld(long millis) {
        return millis != 0
                && age.apply(TimeUnit.MILLISECONDS.toNanos(millis))
                                .compareTo(configured.get().age())
                        > 0;
    }

    // --- removing ---

    /// Returns whether the free space or the number of free inodes has halved since the last pruning run.
    boolean hasFreeSpaceHalved() throws IOException {
        Optional<OuterHistory> outer = store.outer();
        return hasHalved(last.room(), store.room())
                || (outer.isPresent() && hasHalved(outerRoom, outer.get().room()));
    }

    private static boolean hasHalved(AvailableSpace before, AvailableSpace now) {
        return now.bytes() <= before.bytes() / 2 || now.files() <= before.files() / 2;
    }

    /// Returns whether the free space or the number of free inodes has doubled since the last pruning run. If so,
    /// there may be space to copy pruned file contents back from other nodes.
    boolean hasFreeSpaceDoubled() throws IOException {
        AvailableSpace now = store.room();
        AvailableSpace before = last.room();
        return now.bytes() / 2 > before.bytes() || now.files() / 2 > before.files();
    }

    /// Prunes the history once, and tries to make `bytes` of free space available. For periodic pruning, `bytes`
    /// is 0.
    @Override
    public boolean reclaimSpace(long bytes) throws IOException {
        try (Workspace.Scope scope = workspace.scope()) {
            return holds.awaited().awaitCatalog()
                    && (new Pass(scope).run(bytes) || store.room().bytes() >= bytes);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// A candidate for pruning. Candidates are pruned in their natural order.
    ///
    /// @param fits false if this file content alone exceeds the size limit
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
        /// @return false to stop visiting candidates
        boolean visit(Evictable candidate) throws IOException;
    }

    private final class Pass {
        private final Retention retention = configured.get();
        private final long begunNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        private Use use = new Use(0, 0);
        /// The number and size of the file contents that exceed the limits, but are too young to be pruned.
        private Use spared = new Use(0, 0);

        /// The [OuterHistory], if it is not on the folder's disk.
        private Optional<OuterHistory> otherDisk = Optional.empty();
        /// The part of [#use] that is on that disk.
        private Use onOtherDisk = new Use(0, 0);

        private boolean hasRemoved;
        /// The batch of candidates that is currently being visited.
        private List<Evictable> visited = List.of();
        private final Map<Digest, Boolean> lastCopies = new HashMap<>();

        private final Workspace.Scope scope;

        Pass(Workspace.Scope scope) {
            this.scope = scope;
        }

        /// @param wantedBytes the space that should be free afterwards, in addition to the space that is
        ///     always kept free
        /// @return whether any file content was pruned
        boolean run(long wantedBytes) throws IOException {
            // This method computes four sets of history limits:
            // - `allowed`: the configured limits, plus the size of the folder.
            // - `kept`: the same as `allowed`, but unlimited while fsync fails.
            // - `fitting`: the limits that the free disk space imposes.
            // - `bounds`: the stricter of `allowed` and `fitting`. It restricts copying from other nodes.
            synchronized (Pruner.this) {
                boolean keepsAll = holds.isSyncingFailing().getAsBoolean();
                Optional<OuterHistory> outer = store.outer();
                otherDisk = outer.isPresent() && !outer.get().sharesDiskWith(store.room()) ? outer : Optional.empty();
                removeOlderThan(keepsAll ? EVERYTHING.age() : retention.age());
                if (!keepsAll && catalog.hasThinnedImages()) {
                    removeThinnedImages();
                }
                HistorySpace space = new HistorySpace(retention, catalog.read(Catalog.View::largestSize));
                Retention allowed = space.allowed();
                Retention kept = keepsAll ? EVERYTHING : allowed;
                Retention fitting = space.fitting(spaceWithoutHistory(), wantedBytes);
                long leastWorth = use.isWithin(kept) && onFolderDisk().isWithin(fitting)
                        ? last.leastWorth()
                        : shrink(kept, fitting);
                if (otherDisk.isPresent()) {
                    relieve(otherDisk.get());
                }
                if (outer.isPresent()) {
                    outerRoom = outer.get().room();
                }
                Retention bounds = new Retention(
                        retention.age(),
                        Math.min(allowed.bytesMax(), fitting.bytesMax() + onOtherDisk.bytes()),
                        Math.min(allowed.countMax(), fitting.countMax() + onOtherDisk.count()));
                last = new Last(use, bounds, store.room(), leastWorth);
                pruned.save();
                return hasRemoved;
            }
        }

        /// Removes the images of SQLite databases whose history records the catalog has thinned out.
        private void removeThinnedImages() throws IOException {
            WorthTable worth = catalog.walk(view -> RetentionRank.ofAll(view, clock.millis(), scope));
            inOrder(
                    one -> isSettled(one)
                            && worth.of(one.digest()) == RetentionRank.NONE
                            && store.images().isImage(one.digest()),
                    one -> new Evictable(one, true, RetentionRank.NONE),
                    one -> {
                        delete(one.content());
                        return true;
                    });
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

        /// Prunes the file contents with the lowest [RetentionRank] until the history is within both the
        /// configured limits (`kept`) and the limits of the disk (`fitting`).
        ///
        /// @return the lowest rank among the remaining contents, or [Long#MAX_VALUE] if none remains
        private long shrink(Retention kept, Retention fitting) throws IOException {
            WorthTable worth = catalog.walk(view -> RetentionRank.ofAll(view, clock.millis(), scope));
            ToLongFunction<OldContent> bytesMax =
                    one -> isOnOtherDisk(one) ? kept.bytesMax() : Math.min(kept.bytesMax(), fitting.bytesMax());
            Function<OldContent, Evictable> ranking =
                    one -> new Evictable(one, one.diskBytes() <= bytesMax.applyAsLong(one), worth.of(one.digest()));
            if (!use.isWithin(kept)) {
                inOrder(_ -> true, ranking, one -> thinOut(one, kept));
            }
            long[] leastWorth = {Long.MAX_VALUE};
            inOrder(this::isEvictable, ranking, one -> {
                if (onFolderDisk().isWithin(fitting)) {
                    leastWorth[0] = one.worth();
                    return false;
                }
                if (!isOnOtherDisk(one.content()) && (!isLastCopy(one) || store.isLogAtRisk())) {
                    remove(one, HistoryLimit.DISK);
                }
                return true;
            });
            return leastWorth[0];
        }

        /// Prunes the contents on the disk of the state directory while other programs need that space.
        private void relieve(OuterHistory outer) throws IOException {
            if (onOtherDisk.count() == 0 || !outer.isCrowded()) {
                return;
            }
            WorthTable worth = catalog.walk(view -> RetentionRank.ofAll(view, clock.millis(), scope));
            inOrder(
                    one -> one.isOuter() && isEvictable(one),
                    one -> new Evictable(one, true, worth.of(one.digest())),
                    one -> {
                        if (!isLastCopy(one) || Reservations.isSpareTaken(outer.room())) {
                            remove(one, HistoryLimit.DISK);
                        }
                        return outer.isCrowded();
                    });
        }

        private boolean isOnOtherDisk(OldContent one) {
            return one.isOuter() && otherDisk.isPresent();
        }

        private Use onFolderDisk() {
            return use.without(onOtherDisk);
        }

        /// Returns whether the candidate is the newest old version of a file, and no other server is
        /// guaranteed to keep a copy. To save requests, this method also asks the peers about the next
        /// candidates for pruning, and caches the answers.
        private boolean isLastCopy(Evictable one) {
            Digest content = one.content().digest();
            if (RetentionRank.isLastVersion(one.worth()) && !lastCopies.containsKey(content)) {
                List<Digest> next = visited.stream()
                        .dropWhile(other -> !other.equals(one))
                        .limit(ASKED_AT_ONCE)
                        .map(other -> other.content().digest())
                        .toList();
                Set<Digest> kept = holds.otherHolders().keptHere(next);
                lastCopies.clear();
                next.forEach(other -> lastCopies.put(other, kept.contains(other)));
            }
            return RetentionRank.isLastVersion(one.worth()) && lastCopies.getOrDefault(content, false);
        }

        /// Prunes a file version if the history still exceeds the limits. A version that is too young to
        /// prune is kept, but its size is counted as freed. Otherwise, a more valuable version would be
        /// pruned in its place.
        ///
        /// @return false if the history is already within the limits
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

        /// Visits the chosen contents in pruning order, except those that still have to be written to the folder.
        private void inOrder(
                Predicate<OldContent> isChosen, Function<OldContent, Evictable> ranking, EvictableVisitor visitor)
                throws IOException {
            Evictable after = null;
            do {
                after = visit(partAfter(after, isChosen, ranking), visitor);
            } while (after != null);
        }

        /// Reads the history directory to find the next batch of candidates for pruning. This also recomputes
        /// [#use].
        private List<Evictable> partAfter(
                @Nullable Evictable after, Predicate<OldContent> isChosen, Function<OldContent, Evictable> ranking)
                throws IOException {
            FirstInOrder<Evictable> first = new FirstInOrder<>(Comparator.<Evictable>naturalOrder(), PART_CONTENTS);
            use = new Use(0, 0);
            onOtherDisk = new Use(0, 0);
            store.old().forEach(one -> {
                onOtherDisk = isOnOtherDisk(one) ? onOtherDisk.with(one.diskBytes()) : onOtherDisk;
                use = use.with(one.diskBytes());
                Evictable candidate = isChosen.test(one) ? ranking.apply(one) : null;
                if (candidate != null && (after == null || candidate.compareTo(after) > 0)) {
                    first.add(candidate);
                }
            });
            return first.toList();
        }

        /// @return the last candidate of this batch if another batch has to be visited; otherwise null
        private @Nullable Evictable visit(List<Evictable> part, EvictableVisitor visitor) throws IOException {
            Set<Digest> needed = holds.awaited()
                    .among(part.stream().map(one -> one.content().digest()).collect(Collectors.toSet()))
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
            delete(one.content());
            pruned.add(one.content(), limit == HistoryLimit.AGE || RetentionRank.isLastOfQuietFile(one.worth()), limit);
        }

        private void delete(OldContent one) throws IOException {
            store.old().remove(one.digest());
            use = use.without(one);
            onOtherDisk = isOnOtherDisk(one) ? onOtherDisk.without(one) : onOtherDisk;
            hasRemoved = true;
        }

        private Duration age(OldContent one) {
            return age.apply(one.sinceNanos());
        }

        /// Returns whether a file version had been in the history for longer than [#FRESH] when this pruning
        /// run began. The run computes each [RetentionRank] only once. A version that arrives later has no
        /// rank, and must not be mistaken for the least valuable version.
        private boolean isSettled(OldContent one) {
            return age(one).minus(age.apply(begunNanos)).compareTo(FRESH) > 0;
        }

        /// Returns whether a file content may be pruned to gain free space. A very new content is kept,
        /// because a commit that has not reached the catalog yet may need the content.
        private boolean isEvictable(OldContent one) {
            Duration since = age(one);
            // The file content may have just been moved from the staging directory to the history. A pending
            // proposal may then still rely on this node's copy.
            boolean mayBeProposed = !one.wasPlaced() && since.compareTo(FRESH) <= 0;
            return !mayBeProposed && since.compareTo(TICK) > 0;
        }

        private AvailableSpace spaceWithoutHistory() throws IOException {
            AvailableSpace room = store.room();
            Use here = onFolderDisk();
            long files = Math.min(room.files(), Long.MAX_VALUE - here.count()) + here.count();
            return new AvailableSpace(room.bytes() + here.bytes(), files, room.diskBytes());
        }
    }

    private Map<Digest, Long> worth(Collection<Digest> contents) {
        return catalog.walk(view -> RetentionRank.of(view, contents, clock.millis()));
    }

    // --- copies ---

    /// Selects the old file contents that this node should copy from other nodes. While the history is nearly
    /// full, a file content is selected only if its [RetentionRank] is above the lowest rank in the history.
    /// Otherwise, this node would copy and prune the same contents over and over.
    ///
    /// @return a predicate that the caller has to test just before copying each file content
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
