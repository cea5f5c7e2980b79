package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Prevents a node that has lost acknowledged log entries from becoming the leader, and from voting for a
/// candidate that may lack those entries. The restriction ends when the node's log has the entries again. The
/// restriction also ends when the log has an entry from a later leader, because that leader has already continued
/// the log without the lost entries.
///
/// Thread-safe.
public final class LostEntries {
    /// After this time without a leader, the members that have the lost entries are considered permanently lost,
    /// and the cluster continues without those entries.
    static final Duration GONE = Duration.ofMinutes(10);

    private static final Logger log = LoggerFactory.getLogger(LostEntries.class);

    private final LongSupplier nanoTime;
    private @Nullable TermIndex newest;
    private long leaderlessNanos;
    private boolean isGivenUp;

    public LostEntries(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /// @param entry the last entry that this node may have lost
    public synchronized void add(TermIndex entry) {
        if (!isGivenUp && (newest == null || entry.compareTo(newest) > 0)) {
            log.atWarn()
                    .addKeyValue("logIndex", entry.getIndex())
                    .log(
                            "this node's state directory was restored to an older state; until the node has fetched the lost log entries, it votes only for candidates that have them");
            leaderlessNanos = newest == null ? nanoTime.getAsLong() : leaderlessNanos;
            newest = entry;
        }
    }

    /// Lets this node vote and start elections normally again if it has received the lost entries, or if the wait
    /// has timed out. Called once per second and before each vote. The log must be open.
    public synchronized void settle(RaftServer.Division division) {
        if (newest == null) {
            return;
        }
        DivisionInfo info = division.getInfo();
        if (info.getLeaderId() != null && info.getCurrentRole() != RaftPeerRole.CANDIDATE) {
            leaderlessNanos = nanoTime.getAsLong();
        }
        isGivenUp = nanoTime.getAsLong() - leaderlessNanos > GONE.toNanos();
        if (isGivenUp) {
            log.atError()
                    .addKeyValue("logIndex", newest.getIndex())
                    .log("this node has lost log entries, and no member has supplied them in time; continuing without"
                            + " those entries");
        }
        if (isGivenUp || lastEntry(division).compareTo(newest) >= 0) {
            newest = null;
            pauseElections(division, false);
        }
    }

    /// Returns the last entry of the log, or of the snapshot if that is newer. The index is -1 if there is no entry.
    public static TermIndex lastEntry(RaftServer.Division division) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
        return Stream.of(last, snapshot == null ? null : snapshot.getTermIndex())
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder())
                .orElse(LogEnds.NONE);
    }

    /// Prevents this node from starting elections while entries are missing. Call this method after [#add], as
    /// soon as the Ratis server has been created.
    public synchronized void holdBack(RaftServer.Division division) {
        if (newest != null) {
            pauseElections(division, true);
        }
    }

    private static void pauseElections(RaftServer.Division division, boolean isPaused) {
        RatisInternals.pauseElections(division, isPaused);
        // If this node is a candidate, it is reset to a follower. A candidate would ignore a pause and
        // continue its election, and would not start a new election after a resume.
        if (division.getInfo().getCurrentRole() == RaftPeerRole.CANDIDATE) {
            RatisInternals.becomeFollower(division);
        }
    }

    /// @param candidate the last entry in the candidate's log
    /// @throws IOException if this node has lost log entries, and the candidate may lack them, too
    public synchronized void requireIn(TermIndex candidate, RaftServer.Division division) throws IOException {
        settle(division);
        if (newest != null && candidate.compareTo(newest) < 0) {
            throw new IOException(RaftMembers.node(division.getId())
                    + " was restored to an older state, so it votes only for candidates that have log entry "
                    + newest.getIndex());
        }
    }
}
