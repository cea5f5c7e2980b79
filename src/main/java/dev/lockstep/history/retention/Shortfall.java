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

/// Old contents that this node lacks, until it is known that enough servers hold them, or none. The node asks for
/// each again with exponential backoff, because answers may be incomplete: a node that is displacing a content has it
/// neither in its folder nor in its history, and a stopped node does not answer. For one thread.
final class Shortfall {
    private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// A content that only a silent node may hold is then left to the next pass, after two minutes in all.
    private static final int ATTEMPTS_MAX = 7;
    /// From then on this node copies a content although it is another one's turn.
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
        /// Among the servers that lack it.
        private int rank;

        private boolean hasFailed;
        /// The other servers may still believe that this node holds it.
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

    /// Whether no more should be added for now.
    boolean isFull() {
        return waiting.size() >= WAITING_MAX;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /// A known content keeps its pause.
    void add(Content.File lacking, HistoryRecord line, long nowNanos) {
        waiting.putIfAbsent(lacking.digest(), new Waiting(lacking, line, nowNanos));
    }

    /// Like [#add], for a content that this node may have lost without the others noticing. If too few servers hold it,
    /// this node counts and copies it, whoever's turn it is.
    void addUnnoticed(Content.File lacking, HistoryRecord line, long nowNanos) {
        add(lacking, line, nowNanos);
        Objects.requireNonNull(waiting.get(lacking.digest())).isUnnoticed = true;
    }

    /// The contents to ask the nodes for now.
    List<Digest> due(long nowNanos, int limit) {
        return waiting.values().stream()
                .filter(one -> nowNanos - one.dueNanos >= 0)
                .sorted(Comparator.comparingInt(one -> one.attempts))
                .limit(limit)
                .map(one -> one.content.digest())
                .toList();
    }

    /// Whether nobody was asked for the content yet.
    boolean isNew(Digest content) {
        return Objects.requireNonNull(waiting.get(content)).attempts == 0;
    }

    /// Takes the answers about a content that was due.
    ///
    /// @param isWanted whether this node wants a copy even if enough others have one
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

    /// The contents that this node should copy.
    List<Waiting> mine(int limit) {
        return held().filter(one -> !one.hasFailed)
                .filter(one -> one.rank < keepers.missing(one.holders) || one.attempts > PATIENT_ATTEMPTS)
                .limit(limit)
                .toList();
    }

    /// Copying has failed: the holders are asked for again before the next attempt.
    void failed(Digest content) {
        Waiting one = Objects.requireNonNull(waiting.get(content));
        one.hasFailed = true;
    }

    /// Stops asking for a content.
    void settle(Digest content) {
        waiting.remove(content);
    }

    /// The number of contents with too few holders that no other node counts.
    long few() {
        return held().filter(one -> one.rank == 0).count();
    }

    /// The records of the contents that only the voter that is leaving holds.
    List<HistoryRecord> leaving() {
        return held().filter(one -> keepers.isLeavingWith(one.holders))
                .map(Waiting::line)
                .toList();
    }

    /// The holders are known of all contents that became old up to this log index.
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
