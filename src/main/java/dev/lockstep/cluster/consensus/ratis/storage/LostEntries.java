package dev.lockstep.cluster.consensus.ratis.storage;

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

/// Keeps a store that has lost confirmed entries from leading, and from voting for a candidate that may lack them,
/// until the log has them again. An entry of a later leader counts as well: that leader decided without them.
///
/// Thread-safe.
public final class LostEntries {
    /// After so long without a leader the members that have the entries count as gone for good, and the others go on
    /// without them.
    static final Duration GONE = Duration.ofMinutes(10);

    private static final Logger log = LoggerFactory.getLogger(LostEntries.class);

    private final LongSupplier nanoTime;
    private @Nullable TermIndex newest;
    private long leaderlessNanos;
    private boolean isGivenUp;

    public LostEntries(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /// @param entry the last one that may be lost
    public synchronized void add(TermIndex entry) {
        if (!isGivenUp && (newest == null || entry.compareTo(newest) > 0)) {
            log.atWarn()
                    .addKeyValue("logIndex", entry.getIndex())
                    .log("this store was restored to an older state; it votes again as usual once it has all entries up"
                            + " to this index");
            leaderlessNanos = newest == null ? nanoTime.getAsLong() : leaderlessNanos;
            newest = entry;
        }
    }

    /// Called each second, and before each vote. The log must be open.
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
                    .log("no member that has the lost entries of this store has come back; going on without them");
        }
        if (isGivenUp || lastEntry(division).compareTo(newest) >= 0) {
            newest = null;
            pauseElections(division, false);
        }
    }

    /// The last entry of the log, or of a newer snapshot; index -1 if there is none.
    public static TermIndex lastEntry(RaftServer.Division division) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
        return Stream.of(last, snapshot == null ? null : snapshot.getTermIndex())
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder())
                .orElse(LogEnds.NONE);
    }

    /// To be called after [#add], as soon as there is a division.
    public synchronized void holdBack(RaftServer.Division division) {
        if (newest != null) {
            pauseElections(division, true);
        }
    }

    /// Ratis has a public method for this, but only for a server that runs. So reflection finds the internal one, as
    /// in [ReplayedSegments].
    private static void pauseElections(RaftServer.Division division, boolean isPaused) {
        try {
            Object role =
                    ReplayedSegments.method(division.getClass(), "getRole").invoke(division);
            ReplayedSegments.method(role.getClass(), "setLeaderElectionPause", boolean.class)
                    .invoke(role, isPaused);
            // A candidate would go on with its election, or never begin one.
            if (division.getInfo().getCurrentRole() == RaftPeerRole.CANDIDATE) {
                ReplayedSegments.method(
                                division.getClass(),
                                "changeToFollowerAndPersistMetadata",
                                long.class,
                                boolean.class,
                                Object.class)
                        .invoke(division, division.getInfo().getCurrentTerm(), false, "lost entries");
            }
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }

    /// @param candidate the last entry of its log
    /// @throws IOException if the candidate may lack lost entries of this store
    public synchronized void requireIn(TermIndex candidate, RaftServer.Division division) throws IOException {
        settle(division);
        if (newest != null && candidate.compareTo(newest) < 0) {
            throw new IOException(RaftMembers.node(division.getId())
                    + " was put back to an older state and does not vote for a log without entry " + newest.getIndex());
        }
    }
}
