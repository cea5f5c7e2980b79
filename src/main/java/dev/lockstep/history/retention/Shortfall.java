package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.replication.transfer.Holders;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tracks the old contents that this node does not have. A content is tracked until a lookup shows that enough
/// servers have a copy, or that no server has a copy. Not thread-safe.
///
/// The lookup of each content is retried with exponential backoff, because the answers may be incomplete. A
/// stopped node does not answer. A running node can briefly miss a content that it is moving from its folder to
/// its history.
final class Shortfall {
    private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// The maximum number of retries (about two minutes) for a content that only an unreachable node may have.
    /// The content is then ignored until all history records are read again.
    private static final int ATTEMPTS_MAX = 7;
    /// After this many lookups, this node copies an under-replicated content even if rendezvous hashing has
    /// selected another server.
    private static final int PATIENT_ATTEMPTS = 4;

    private static final int WAITING_MAX = 10_000;

    private final NodeId self;
    private final Keepers keepers;
    private final Map<Digest, Waiting> waiting = new LinkedHashMap<>();

    /// An old content that is not on this node.
    static final class Waiting {
        private final Content.File content;
        private final HistoryRecord line;
        private int attempts;
        private long dueNanos;
        private SortedSet<NodeId> holders = new TreeSet<>();
        /// The position of this node in the ordered list of the servers that lack the content. The first servers
        /// in the list make the missing copies.
        private int rank;

        private boolean hasFailed;
        /// Whether the other servers may still believe that this node has the content.
        private boolean isUnnoticed;

        private Waiting(Content.File content, HistoryRecord line, long dueNanos) {
            this.content = content;
            this.line = line;
            this.dueNanos = dueNanos;
        }

        Content.File content() {
            return content;
        }

        HistoryRecord line() {
            return line;
        }

        SortedSet<NodeId> holders() {
            return holders;
        }
    }

    Shortfall(NodeId self, Keepers keepers) {
        this.self = self;
        this.keepers = keepers;
    }

    /// Returns whether the queue is full, so that the caller should stop adding contents for the moment.
    boolean isFull() {
        return waiting.size() >= WAITING_MAX;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /// Queues a content for a lookup. A content that is already queued keeps its current backoff.
    void add(Content.File lacking, HistoryRecord line, long nowNanos) {
        waiting.putIfAbsent(lacking.digest(), new Waiting(lacking, line, nowNanos));
    }

    /// Like [#add], but for a content that this node may have lost without the other servers noticing. If too few
    /// servers have the content, this node reports the content as under-replicated and copies it, even if
    /// rendezvous hashing selects another server.
    void addUnnoticed(Content.File lacking, HistoryRecord line, long nowNanos) {
        add(lacking, line, nowNanos);
        Objects.requireNonNull(waiting.get(lacking.digest())).isUnnoticed = true;
    }

    /// Returns the contents whose next lookup is due.
    List<Digest> due(long nowNanos, int limit) {
        return waiting.values().stream()
                .filter(one -> nowNanos - one.dueNanos >= 0)
                .sorted(Comparator.comparingInt(one -> one.attempts))
                .limit(limit)
                .map(one -> one.content.digest())
                .toList();
    }

    /// Returns whether the content has not been looked up yet.
    boolean isNew(Digest content) {
        return Objects.requireNonNull(waiting.get(content)).attempts == 0;
    }

    /// Records the result of a lookup, and schedules the next lookup if one is needed.
    ///
    /// @param isWanted whether this node wants a copy even if enough other servers have the content
    void answered(Digest content, Holders holders, boolean isWanted, long nowNanos) {
        Waiting one = Objects.requireNonNull(waiting.get(content));
        one.holders = holders.of(content);
        one.hasFailed = false;
        int turn = one.isUnnoticed ? 0 : keepers.lacking(content, holders).indexOf(self);
        one.rank = isWanted ? Integer.MIN_VALUE : turn;
        one.dueNanos = nowNanos + (FIRST_NANOS << Math.min(one.attempts++, ATTEMPTS_MAX - 1));
        boolean isGone =
                one.holders.isEmpty() && one.attempts > (holders.unreached().isEmpty() ? 1 : ATTEMPTS_MAX);
        if (isGone || (keepers.missing(one.holders) <= 0 && !isWanted)) {
            settle(content);
        }
    }

    /// Returns the contents that this node should copy.
    List<Waiting> mine(int limit) {
        return held().filter(one -> !one.hasFailed)
                .filter(one -> one.rank < keepers.missing(one.holders) || one.attempts > PATIENT_ATTEMPTS)
                .limit(limit)
                .toList();
    }

    /// Records that copying a content has failed. Before the next attempt, this node asks again which nodes have
    /// the content.
    void failed(Digest content) {
        Waiting one = Objects.requireNonNull(waiting.get(content));
        one.hasFailed = true;
    }

    /// Removes a content from the queue.
    void settle(Digest content) {
        waiting.remove(content);
    }

    /// Returns the number of under-replicated contents that this node has to report. Only one server reports each
    /// content.
    long few() {
        return held().filter(one -> one.rank == 0).count();
    }

    /// Returns the history records of the contents that are stored only on the voter that is being removed.
    List<HistoryRecord> leaving() {
        return held().filter(one -> keepers.isLeavingWith(one.holders))
                .map(Waiting::line)
                .toList();
    }

    /// Returns the log index up to which this node knows, for every old content, which nodes have a copy.
    long knownIndex() {
        return waiting.values().stream()
                .filter(one -> one.holders.isEmpty() && one.attempts <= 1)
                .mapToLong(one -> one.line.superseded().orElseThrow().by().logIndex() - 1)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private Stream<Waiting> held() {
        return waiting.values().stream().filter(one -> !one.holders.isEmpty());
    }
}
