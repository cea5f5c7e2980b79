package dev.lockstep.cluster.consensus.ratis;

import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;

/// Gives elections more time after several have failed. A vote takes two syncs; on disks that need longer for them
/// than a candidate waits, no leader would ever be elected. A term begins only after a majority has agreed to an
/// election, so a node that is cut off does not slow down.
///
/// Ratis 3.3.0 reads its settings anew only for the first election after a start, so reflection finds the field that
/// marks this one. Owned by the timer's thread.
final class ElectionPace {
    /// Split votes cost a term or two on any disk.
    private static final int TERMS_AT_FULL_PACE = 3;
    private static final int SLOWER_MAX = 16;

    private final RaftProperties settings;
    private final RaftServer.Division division;
    private final AtomicBoolean isFirstElection;
    private long lastTerm;
    /// Counted as they are seen: a node that was away skips many terms at once.
    private int failedTerms;

    ElectionPace(RaftServer server, RaftServer.Division division) {
        this.settings = server.getProperties();
        this.division = division;
        try {
            Field field = division.getClass().getDeclaredField("firstElectionSinceStartup");
            field.setAccessible(true);
            this.isFirstElection = (AtomicBoolean) field.get(division);
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }

    /// Called each second.
    void adjust() {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        if (info.getLeaderId() != null) {
            failedTerms = 0;
            isFirstElection.set(false);
        } else if (term != lastTerm && ++failedTerms > TERMS_AT_FULL_PACE) {
            long millis = (long) RatisConfig.SILENCE_MILLIS * Math.min(failedTerms, SLOWER_MAX);
            // The larger one first: the range must never be empty.
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                    settings, TimeDuration.valueOf(2 * millis, TimeUnit.MILLISECONDS));
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                    settings, TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
            isFirstElection.set(true);
        }
        lastTerm = term;
    }
}
