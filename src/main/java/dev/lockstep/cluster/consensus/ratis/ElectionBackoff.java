package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RatisInternals;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;

/// Increases the election timeout after several failed elections (backoff). A vote takes two fsync calls. Without
/// the backoff, no leader would ever be elected if these calls took longer than the election timeout. A new term
/// begins only after a majority has agreed to an election (pre-vote), so a partitioned node does not increase its
/// timeout.
///
/// Ratis 3.3.0 picks up changed timeout settings only for the first election after a start. This class therefore
/// sets a Ratis field by reflection, so that Ratis treats each further election as the first. Only the timer
/// thread uses this class.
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
        this.isFirstElection = (AtomicBoolean) RatisInternals.get(division, "firstElectionSinceStartup");
    }

    /// Adjusts the election timeout. Called once per second.
    void adjust() {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        if (info.getLeaderId() != null) {
            failedTerms = 0;
            isFirstElection.set(false);
        } else if (term != lastTerm && ++failedTerms > TERMS_AT_FULL_PACE) {
            long millis = (long) RatisConfig.SILENCE_MILLIS * Math.min(failedTerms, SLOWER_MAX);
            // The maximum is set before the minimum, because the maximum must never be below the minimum.
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                    settings, TimeDuration.valueOf(2 * millis, TimeUnit.MILLISECONDS));
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                    settings, TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
            isFirstElection.set(true);
        }
        lastTerm = term;
    }
}
