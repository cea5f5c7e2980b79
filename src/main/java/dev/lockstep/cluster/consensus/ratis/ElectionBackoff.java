package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;

/// Increases the election timeout after several failed elections (backoff). A vote takes two fsync calls. Without
/// the backoff, no leader would ever be elected if these calls took longer than the election timeout. A new term
/// begins only after a majority has agreed to an election (pre-vote), so a partitioned node does not increase its
/// timeout.
///
/// Ratis 3.3 picks up changed timeout settings only for the first election after a start. This class therefore
/// makes Ratis treat each further election as the first. Only the timer thread uses this class.
final class ElectionBackoff {
    /// The number of Raft terms that may end without a leader before the election timeout is increased. Split
    /// votes can waste one or two terms even on fast disks.
    private static final int TERMS_AT_FULL_PACE = 3;
    private static final int SLOWER_MAX = 16;

    private final RaftProperties settings;
    private final RaftServer.Division division;
    private final AtomicBoolean isFirstElection;
    private long lastTerm;
    /// The number of times that the Raft term has changed while this node had no leader. A jump over many terms
    /// counts only once, because such a jump is normal for a node that was offline.
    private int failedTerms;

    ElectionBackoff(RaftServer server, RaftServer.Division division) {
        this.settings = server.getProperties();
        this.division = division;
        this.isFirstElection = RatisInternals.isFirstElection(division);
    }

    /// Adjusts the election timeout. Called once per second.
    ///
    /// @param extra the additional time that the votes need on high-latency links
    void adjust(Duration extra) {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        boolean hasLeader = info.getLeaderId() != null;
        failedTerms = hasLeader ? 0 : term == lastTerm ? failedTerms : failedTerms + 1;
        int slower = failedTerms > TERMS_AT_FULL_PACE ? Math.min(failedTerms, SLOWER_MAX) : 1;
        if (hasLeader) {
            isFirstElection.set(false);
        } else if (slower > 1 || extra.isPositive()) {
            long millis = (long) RatisConfig.SILENCE_MILLIS * slower + extra.toMillis();
            // Ratis reads the two timeouts separately, and must never see a maximum below the minimum.
            long minBefore =
                    RaftServerConfigKeys.Rpc.firstElectionTimeoutMin(settings).toLong(TimeUnit.MILLISECONDS);
            // The maximum is set before the minimum, because the maximum must never be below the minimum.
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                    settings, RatisSettings.millis(Math.max(2 * millis, minBefore)));
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(settings, RatisSettings.millis(millis));
            isFirstElection.set(true);
        }
        lastTerm = term;
    }
}
