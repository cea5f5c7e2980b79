package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Ensures that each file content is stored on a majority of the servers (anti-entropy). Copies on readers do not
/// count. Only one thread may call [#round].
///
/// 1. Each server reads new history records as they arrive, and rereads all records every ten minutes. If the
///    server lacks the content of an old file version, it asks the voters which of them have a copy ([Shortfall],
///    with backoff).
/// 2. If too few servers have the content, rendezvous hashing ([Keepers]) selects the servers that copy it. If
///    copies are still missing after four lookups, any server copies the content.
/// 3. A file content is not copied if it is older than the retention allows, or if the [Pruner] would remove it
///    immediately.
///
/// The contents of current files are not copied here, because each server fetches them for its folder anyway.
/// [UnplacedContents] only counts their copies. The count restarts after a membership change, and when a program
/// has deleted this node's stored files.
public final class Redundancy {
    private static final int BATCH_RECORDS = 256;
    private static final int ASKED_FOR_MAX = 2 * BATCH_RECORDS;
    private static final int TOGETHER_EACH_BYTES_MAX = 128 << 10;
    /// The maximum number of superseded file versions that `Pass.unreplaced` tracks. Any further versions are
    /// checked later, when all history records are read again.
    private static final int UNREPLACED_MAX = 1024;

    static final int NAMED_MAX = 5;
    private static final long PASS_EVERY_NANOS = Duration.ofMinutes(10).toNanos();
    /// One call of [#round] stops copying file contents after this time. The count of under-replicated contents
    /// ([HolderCount]) is updated only after the copying, and would otherwise become stale.
    private static final long COPYING_NANOS = Duration.ofMillis(500).toNanos();

    /// New history records are not read during a burst of commits, or while the folder catches up. This is the
    /// maximum length of that delay.
    private static final long FOLLOWING_NANOS = Duration.ofSeconds(30).toNanos();

    private static final long LASTING_NANOS = Duration.ofMinutes(1).toNanos();
    /// The removal of a voter is considered abandoned if [#countWithout] has not been called for this long.
    private static final long LEAVING_NANOS = Duration.ofMinutes(2).toNanos();

    private final Sources parts;
    private final Pruner pruner;
    private volatile long knownErasure;
    private volatile @Nullable Leaving leaving;
    private volatile Published published = new Published(new Keepers(List.of(), Optional.empty()), HolderCount.UNKNOWN);
    private @Nullable Pass pass;
    private long fallenNanos;

    /// @param servers supplies the voters that have a folder
    /// @param clock a monotonic clock, in nanoseconds
    public record Sources(
            NodeId self,
            Supplier<List<NodeId>> servers,
            Catalog catalog,
            ContentStore store,
            ContentSearch search,
            FolderReplica replica,
            LongSupplier clock) {}

    private record Leaving(NodeId node, long askedNanos) {}

    private record Published(Keepers keepers, HolderCount count) {}

    Redundancy(Sources parts, Pruner pruner) {
        this.parts = parts;
        this.pruner = pruner;
    }

    /// Returns the log index of the last erasure that this class has noticed. This class has stopped copying the
    /// file contents that were erased up to that index. Any thread may call this.
    long knownErasure() {
        return knownErasure;
    }

    /// Returns the most recent count of under-replicated file contents. If the set of servers has changed since
    /// that count, or stored files were deleted, the result is marked as incomplete. Any thread may call this.
    public HolderCount count() {
        boolean isDeleted = parts.store().files().isDeleted();
        Published last = published;
        return !isDeleted && last.keepers().equals(keepers()) ? last.count() : HolderCount.UNKNOWN;
    }

    /// Makes this node treat a voter as already removed, so that the voter's file contents are copied to the
    /// other servers. Returns the current count of under-replicated contents. The caller has to repeat this call
    /// for as long as the removal is in progress. Any thread may call this.
    public HolderCount countWithout(NodeId voter) {
        leaving = new Leaving(voter, parts.clock().getAsLong());
        return count();
    }

    private Keepers keepers() {
        Optional<NodeId> going = Optional.ofNullable(leaving)
                .filter(one -> parts.clock().getAsLong() - one.askedNanos() < LEAVING_NANOS)
                .map(Leaving::node)
                .filter(parts.search()::isVoter);
        return new Keepers(parts.servers().get(), going);
    }

    /// Returns whether [#round] has to run even without a new commit, because the set of servers has changed, a
    /// voter is being removed, or stored files were deleted. Any thread may call this.
    boolean isOutdated() {
        Published last = published;
        return parts.store().files().isDeleted()
                || !last.keepers().equals(keepers())
                || last.keepers().leaving().isPresent();
    }

    /// Returns whether this node has no file contents left to look up on other nodes or to copy from them.
    boolean isIdle() {
        return pass != null && pass.isIdle() && !parts.store().files().hasLost();
    }

    void restartCounting() {
        pass = null;
    }

    /// @return whether more work is waiting
    boolean round() throws IOException, InterruptedException {
        Keepers keepers = keepers();
        if (parts.store().files().isDeleted()) {
            published = new Published(keepers, HolderCount.UNKNOWN);
            parts.store().files().clearDeleted();
            restartCounting();
        }
        long erasure = parts.catalog().read(Catalog.View::erasureProgress).dueIndex();
        if (pass == null || !pass.keepers.equals(keepers)) {
            pass = new Pass(keepers, pass == null);
        } else if (erasure != knownErasure) {
            // Start over after an erasure, because erased file contents may already be queued for copying.
            pass = new Pass(keepers, pass.isAlone);
        }
        knownErasure = erasure;
        return pass.round();
    }

    /// The progress of finding and copying under-replicated file contents. A new instance is created when the set
    /// of servers changes.
    private final class Pass {
        private final Keepers keepers;
        private final boolean isKeeper;
        private final boolean isAlone;
        private final long beganNanos = parts.clock().getAsLong();
        private final Shortfall shortfall;
        private final long firstIndex = parts.catalog().appliedIndex();
        /// Superseded versions that are still in this node's folder. They are checked again in each call of
        /// [#round], because an application may overwrite such a file before Lockstep has moved the file to
        /// the history.
        private final Map<EntryId, HistoryRecord> unreplaced = new LinkedHashMap<>();

        private @Nullable HistoryRecord last;
        private boolean isRereading;
        /// The latest timestamp among the history records that have been read so far. It is reset when reading
        /// restarts at the oldest record.
        private long latestMillis;

        private long againNanos = parts.clock().getAsLong() + PASS_EVERY_NANOS;
        /// The file contents whose copy on this node was found damaged. This node fetches them again, even if
        /// another server would normally be responsible for making the copy.
        private Set<Digest> damaged = Set.of();
        /// All history records that were superseded up to this log index have been read.
        private long readIndex = -1;

        private long countedIndex = -1;
        /// The applied index of the catalog at the previous call of [#round].
        private long seenIndex = -1;
        /// When a backlog of unread history records began. Empty if less than one full batch of records is
        /// waiting.
        private OptionalLong followingSinceNanos = OptionalLong.empty();

        private final UnplacedContents current;

        /// @param isAlone whether only this server restarts its search for under-replicated file contents.
        ///     This happens when the server has just started, has regained free space, or has lost files
        Pass(Keepers keepers, boolean isAlone) {
            this.keepers = keepers;
            this.isAlone = isAlone;
            this.isKeeper = keepers.servers().contains(parts.self());
            this.current = new UnplacedContents(parts, keepers);
            this.shortfall = new Shortfall(parts.self(), keepers);
        }

        boolean isIdle() {
            return followingSinceNanos.isEmpty()
                    && shortfall.isEmpty()
                    && unreplaced.isEmpty()
                    && current.isEmpty()
                    && countedIndex >= firstIndex
                    && current.logIndex() >= parts.catalog().appliedIndex();
        }

        boolean round() throws IOException, InterruptedException {
            boolean isBehind;
            List<Digest> due;
            // The removal of a voter has to wait for a complete count of the under-replicated file contents.
            // While a voter is being removed, therefore read all history records before copying anything.
            do {
                try (var _ = parts.store().stay()) {
                    isBehind = !shortfall.isFull() && read();
                }
                due = shortfall.due(parts.clock().getAsLong(), ASKED_FOR_MAX);
                ask(due);
            } while (isBehind && readIndex < firstIndex && keepers.leaving().isPresent());
            current.count(firstIndex);
            boolean isCopying = copy();
            publish();
            return isBehind || isCopying || due.size() == ASKED_FOR_MAX;
        }

        // --- old contents ---

        /// Reads the next batch of history records. Reading restarts at the oldest record every ten minutes,
        /// and whenever a damaged file content is found.
        ///
        /// @return whether more records are waiting
        private boolean read() throws IOException, InterruptedException {
            long nowNanos = parts.clock().getAsLong();
            long appliedIndex = parts.catalog().appliedIndex();
            // During bulk work, each round checks only the oldest of them.
            List<HistoryRecord> again = unreplaced.values().stream()
                    .limit(followingSinceNanos.isPresent() ? BATCH_RECORDS / 16 : UNREPLACED_MAX)
                    .toList();
            again.forEach(line -> unreplaced.remove(line.entry()));
            for (HistoryRecord line : again) {
                take(line, nowNanos);
            }
            if (appliedIndex != seenIndex && keepers.leaving().isEmpty() && isFollowing(nowNanos)) {
                // The batch would be postponed again, so it is not read.
                seenIndex = appliedIndex;
                return false;
            }
            HistoryRecord after = last;
            List<HistoryRecord> batch = parts.catalog().read(view -> view.supersededVersions(after, BATCH_RECORDS));
            if (isAheadOfFolder(batch, appliedIndex, nowNanos)) {
                return false;
            }
            for (HistoryRecord line : batch) {
                // Records arrive in log order. Use the latest timestamp so far, so that a node with a slow clock
                // cannot make a record look older than the preceding records.
                latestMillis =
                        Math.max(latestMillis, line.superseded().orElseThrow().clockMillis());
                if (!pruner.isTooOld(latestMillis)) {
                    take(line, nowNanos);
                }
                last = line;
            }
            if (batch.size() == BATCH_RECORDS) {
                readIndex = Math.max(
                        readIndex,
                        batch.getLast().superseded().orElseThrow().by().logIndex() - 1);
                return true;
            }
            readIndex = appliedIndex;
            if (nowNanos - againNanos < 0 && !parts.store().files().hasLost()) {
                return false;
            }
            last = null;
            isRereading = true;
            latestMillis = 0;
            damaged = parts.store().files().takeLost();
            againNanos = nowNanos + PASS_EVERY_NANOS;
            return true;
        }

        /// Returns whether this batch of history records should be postponed until the folder has caught up.
        /// During a bulk deletion or rewrite, all nodes are still moving the old file contents to their
        /// history. Searching for these contents now would be useless, and would have to be repeated.
        private boolean isAheadOfFolder(List<HistoryRecord> batch, long appliedIndex, long nowNanos)
                throws InterruptedException {
            boolean isLogMoving = appliedIndex != seenIndex;
            seenIndex = appliedIndex;
            if (batch.size() < BATCH_RECORDS
                    || keepers.leaving().isPresent()
                    || batch.getFirst().superseded().orElseThrow().by().logIndex()
                            <= Math.max(firstIndex, countedIndex)) {
                followingSinceNanos = batch.size() < BATCH_RECORDS ? OptionalLong.empty() : followingSinceNanos;
                return false;
            }
            followingSinceNanos = OptionalLong.of(followingSinceNanos.orElse(nowNanos));
            return isFollowing(nowNanos)
                    && (isLogMoving
                            || !Futures.awaitOrCancel(
                                            parts.replica().hasPlaced(appliedIndex), Duration.ofNanos(FOLLOWING_NANOS))
                                    .orElse(true));
        }

        private boolean isFollowing(long nowNanos) {
            return followingSinceNanos.isPresent() && nowNanos - followingSinceNanos.getAsLong() < FOLLOWING_NANOS;
        }

        private void take(HistoryRecord line, long nowNanos) throws IOException {
            // A reverted local change is stored only on the node where it was made, and is never copied.
            if (!(line.state().map(HistoryRecord.State::content).orElse(null) instanceof Content.File file)
                    || line.what() == HistoryRecord.What.UNDONE
                    || !(isKeeper || damaged.contains(file.digest()))
                    || parts.store().files().verifyOld(file.digest())) {
                return;
            }
            // The slow search by digest usually fails, so it is left to `ask`, which needs it only if the other servers
            // have too few copies.
            boolean isRecorded = parts.store().inFolder().isRecorded(line.entry(), file);
            boolean isHeld = isRecorded && parts.store().inFolder().holds(line.entry(), file);
            if (!isHeld && !(isRecorded && parts.store().hasOutsideHistory(file.digest()))) {
                addLacking(file, line, nowNanos);
            } else if (!isCurrent(line.entry(), file) && unreplaced.size() < UNREPLACED_MAX) {
                unreplaced.put(line.entry(), line);
            }
        }

        /// Queues an old file content that this node does not have.
        ///
        /// A node that has just started may have lost the content without the other servers noticing. This
        /// method assumes such a loss if the history record existed at startup, or arrived in the first
        /// minute. The first minute is included because a node that was restored from a backup receives old
        /// records again.
        private void addLacking(Content.File file, HistoryRecord line, long nowNanos) {
            boolean isEarlier = line.superseded().orElseThrow().by().logIndex() <= firstIndex
                    || nowNanos - beganNanos < LASTING_NANOS;
            if (isAlone && isEarlier) {
                shortfall.addUnnoticed(file, line, nowNanos);
            } else {
                shortfall.add(file, line, nowNanos);
            }
            // Versions are lost together with a disk, and the count restarts whenever a server gets a new disk or
            // leaves. Each record is counted only when it is read for the first time.
            if (!isRereading && line.superseded().orElseThrow().by().logIndex() <= firstIndex) {
                shortfall.countIfGone(file.digest());
            }
        }

        private boolean isCurrent(EntryId id, Content content) {
            return parts.catalog()
                    .read(view -> Optional.ofNullable(view.entry(id)))
                    .filter(entry -> entry.content().equals(content))
                    .isPresent();
        }

        private void ask(List<Digest> due) throws IOException {
            Holders holders = parts.search().holders(due, !due.stream().allMatch(shortfall::isNew));
            long nowNanos = parts.clock().getAsLong();
            try (var _ = parts.store().stay()) {
                for (Digest content : due) {
                    boolean isWanted = damaged.contains(content);
                    boolean needsSearch =
                            shortfall.isNew(content) && (isWanted || keepers.missing(holders.of(content)) > 0);
                    if (holders.of(content).contains(parts.self())
                            || (needsSearch && parts.store().hasOutsideHistory(content))) {
                        shortfall.settle(content);
                    } else {
                        shortfall.answered(content, holders, isWanted, nowNanos);
                    }
                }
            }
        }

        /// @return whether more file contents are waiting to be copied
        private boolean copy() {
            long untilNanos = parts.clock().getAsLong() + COPYING_NANOS;
            List<Shortfall.Waiting> mine = shortfall.mine(ASKED_FOR_MAX);
            Predicate<Content.File> isWelcome =
                    pruner.welcome(mine.stream().map(Shortfall.Waiting::content).toList());
            Set<Content.File> welcome = mine.stream()
                    .map(Shortfall.Waiting::content)
                    .filter(isWelcome)
                    .collect(Collectors.toSet());
            Set<Digest> copied = copyTogether(
                    mine.stream().filter(one -> welcome.contains(one.content())).toList(), untilNanos);
            copied.forEach(shortfall::settle);
            boolean isAnyTried = !copied.isEmpty();
            for (Shortfall.Waiting one : mine.stream()
                    .filter(left -> !copied.contains(left.content().digest()))
                    .toList()) {
                if (isAnyTried && parts.clock().getAsLong() - untilNanos > 0) {
                    return true;
                }
                isAnyTried = true;
                if (!welcome.contains(one.content()) || parts.search().copyToHistory(one.content(), one.holders())) {
                    shortfall.settle(one.content().digest());
                } else {
                    shortfall.failed(one.content().digest());
                }
            }
            return mine.size() == ASKED_FOR_MAX;
        }

        /// Copies the small contents in groups until the given time, and returns those that have arrived.
        private Set<Digest> copyTogether(List<Shortfall.Waiting> wanted, long untilNanos) {
            Deque<Content.File> small = wanted.stream()
                    .map(Shortfall.Waiting::content)
                    .filter(one -> one.sizeBytes() <= TOGETHER_EACH_BYTES_MAX)
                    .collect(Collectors.toCollection(ArrayDeque::new));
            List<NodeId> holders = wanted.stream()
                    .flatMap(one -> one.holders().stream())
                    .distinct()
                    .toList();
            Set<Digest> copied = new HashSet<>();
            boolean isProgress = small.size() > 1;
            while (isProgress && !small.isEmpty() && parts.clock().getAsLong() - untilNanos <= 0) {
                isProgress = copied.addAll(parts.search().copyAllToHistory(PeerContents.takeGroup(small), holders));
            }
            return copied;
        }

        // --- the count ---

        private void publish() {
            countedIndex =
                    Math.max(countedIndex, Math.min(current.logIndex(), Math.min(readIndex, shortfall.knownIndex())));
            long few = shortfall.few() + current.few();
            long nowNanos = parts.clock().getAsLong();
            long fewBefore = published.count().few();
            fallenNanos = few < fewBefore || fewBefore == 0 ? nowNanos : fallenNanos;
            List<Supplier<String>> leavingWith = new ArrayList<>();
            List<HistoryRecord> leavingOld = shortfall.leaving();
            current.someLeaving().forEach(entry -> leavingWith.add(() -> path(entry.id())));
            leavingOld.forEach(line -> leavingWith.add(() -> "an old version of " + path(line)));
            published = new Published(
                    keepers,
                    new HolderCount(
                            countedIndex >= firstIndex ? countedIndex : -1,
                            few,
                            nowNanos - fallenNanos > LASTING_NANOS,
                            current.nowhere(),
                            files(current.leaving() + leavingOld.size(), leavingWith),
                            shortfall.gone()));
        }
    }

    private static HolderCount.Files files(long count, List<Supplier<String>> paths) {
        return new HolderCount.Files(
                count,
                paths.stream().limit(NAMED_MAX).map(Supplier::get).distinct().toList());
    }

    private String path(HistoryRecord line) {
        return line.what().isLoser() ? line.path().map(RelativePath::toString).orElse("a file") : path(line.entry());
    }

    private String path(EntryId entry) {
        return parts.catalog()
                .read(view -> Optional.ofNullable(view.path(entry))
                        .or(() -> view.end(entry).flatMap(HistoryRecord::path)))
                .map(RelativePath::toString)
                .orElse("a file");
    }
}
