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

/// Tracks the old file contents that this node does not have. The node asks the other nodes which of them have a
/// copy (a *lookup*). A file content is tracked until a lookup shows that enough servers have a copy, or that no
/// server has a copy. Not thread-safe.
///
/// The lookup of each content is retried with exponential backoff, because the answers may be incomplete. A
/// stopped node does not answer. A running node can briefly fail to find a file content while moving it from its
/// folder to its history.
final class Shortfall {
    private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// The maximum number of retries (about two minutes) when no reachable node has a file content, but an
    /// unreachable node may have it. The content is then ignored until all history records are read again.
    private static final int ATTEMPTS_MAX = 7;
    /// Normally only selected servers copy an under-replicated file content. If copies are still missing after
    /// this many lookups, this node copies the content even if it was not selected.
    private static final int PATIENT_ATTEMPTS = 4;

    private static final int WAITING_MAX = 10_000;

    /// While the queue is shorter than this, a file content that no server has is looked up [#ATTEMPTS_MAX] times,
    /// too. A server that is recovering from a power loss or a restore may still find it.
    private static final int SHORT_QUEUE = 256;

    private final NodeId self;
    private final Keepers keepers;
    private final Map<Digest, Waiting> waiting = new LinkedHashMap<>();
    private HolderCount.Gone gone = HolderCount.Gone.NONE;

    /// An old file content that is not on this node.
    static final class Waiting {
        private final Content.File content;
        private final HistoryRecord line;
        private int attempts;
        private long dueNanos;
        private SortedSet<NodeId> holders = new TreeSet<>();
        /// The position of this node in the ordered list of the servers that lack the file content. The first
        /// servers in the list make the missing copies.
        private int rank;

        private boolean hasFailed;
        /// Whether the other servers may still believe that this node has the file content.
        private boolean isUnnoticed;

        private boolean isCountedIfGone;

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

    /// Returns whether the queue is full, so that the caller should stop adding file contents for the moment.
    boolean isFull() {
        return waiting.size() >= WAITING_MAX;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /// Queues a missing file content, so that this node will ask which nodes have a copy. If the content is
    /// already queued, its retry delay is unchanged.
    void add(Content.File lacking, HistoryRecord line, long nowNanos) {
        waiting.putIfAbsent(lacking.digest(), new Waiting(lacking, line, nowNanos));
    }

    /// Like [#add], but for a file content that this node may have lost without the other servers noticing. If
    /// too few servers have the content, this node reports the content as under-replicated and copies it, even if
    /// another server would normally be responsible.
    void addUnnoticed(Content.File lacking, HistoryRecord line, long nowNanos) {
        add(lacking, line, nowNanos);
        Objects.requireNonNull(waiting.get(lacking.digest())).isUnnoticed = true;
    }

    /// Requests that a queued file content is counted in [#gone] if it turns out that no server has it.
    void countIfGone(Digest content) {
        Objects.requireNonNull(waiting.get(content)).isCountedIfGone = true;
    }

    HolderCount.Gone gone() {
        return gone;
    }

    /// Returns the queued file contents for which it is time to ask again which nodes have a copy.
    List<Digest> due(long nowNanos, int limit) {
        return waiting.values().stream()
                .filter(one -> nowNanos - one.dueNanos >= 0)
                .sorted(Comparator.comparingInt(one -> one.attempts))
                .limit(limit)
                .map(one -> one.content.digest())
                .toList();
    }

    /// Returns whether this node has not yet asked which nodes have the file content.
    boolean isNew(Digest content) {
        return Objects.requireNonNull(waiting.get(content)).attempts == 0;
    }

    /// Records which nodes have reported a copy of the file content, and schedules the next lookup if one is
    /// needed.
    ///
    /// @param isWanted whether this node wants a copy even if enough other servers have the content
    void answered(Digest content, Holders holders, boolean isWanted, long nowNanos) {
        Waiting one = Objects.requireNonNull(waiting.get(content));
        one.holders = holders.of(content);
        if (keepers.missing(one.holders) <= 0 && !isWanted) {
            settle(content);
            return;
        }
        one.hasFailed = false;
        int turn = one.isUnnoticed ? 0 : keepers.lacking(content, holders).indexOf(self);
        one.rank = isWanted ? Integer.MIN_VALUE : turn;
        one.dueNanos = nowNanos + (FIRST_NANOS << Math.min(one.attempts++, ATTEMPTS_MAX - 1));
        boolean isGone =
                one.holders.isEmpty() && one.attempts > (holders.unreached().isEmpty() ? 1 : ATTEMPTS_MAX);
        if (isGone && one.isCountedIfGone && holders.unreached().isEmpty()) {
            gone = gone.with(one.line);
            one.isCountedIfGone = false;
        }
        boolean mayReturn = one.attempts <= ATTEMPTS_MAX
                && waiting.size() < SHORT_QUEUE
                && keepers.servers().size() > 1;
        if (isGone && !mayReturn) {
            settle(content);
        }
    }

    /// Returns the under-replicated file contents that this node should copy from other nodes.
    List<Waiting> mine(int limit) {
        return held().filter(one -> !one.hasFailed)
                .filter(one -> one.rank < keepers.missing(one.holders) || one.attempts > PATIENT_ATTEMPTS)
                .limit(limit)
                .toList();
    }

    /// Records that copying a file content has failed. Before the next attempt, this node asks again which nodes
    /// have the content.
    void failed(Digest content) {
        Waiting one = Objects.requireNonNull(waiting.get(content));
        one.hasFailed = true;
    }

    void settle(Digest content) {
        waiting.remove(content);
    }

    /// Returns this node's share of the count of under-replicated file contents. Each such content is counted by
    /// only one server.
    long few() {
        return held().filter(one -> one.rank == 0).count();
    }

    /// Returns the history records of the file contents that are stored only on the voter that is being removed.
    List<HistoryRecord> leaving() {
        return held().filter(one -> keepers.isLeavingWith(one.holders))
                .map(Waiting::line)
                .toList();
    }

    /// Returns the log index up to which the lookups are complete. For each file version that was superseded up
    /// to this index, this node knows which nodes have a copy.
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
