package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/// Tests the race in which a learner becomes a voter just as its election thread wakes up.
@Timeout(120)
final class PromotionIT {
    private static final long POLL_NANOS = 1_000_000;

    @TempDir
    private Path home;

    /// Ratis logs the new member list while it holds the server's lock (the lock of the `Division`). This log
    /// filter blocks Ratis at that point until the election thread is waiting for the same lock. If
    /// [LearnersTimer] has stopped that thread, as it should, there is nothing to wait for.
    private record UntilElectionThreadWaits(RaftServer.Division division, AtomicBoolean hasWaited) {
        private TurboFilter filter() {
            return new TurboFilter() {
                @Override
                public FilterReply decide(
                        @Nullable Marker marker,
                        Logger logger,
                        Level level,
                        @Nullable String format,
                        Object @Nullable [] parameters,
                        @Nullable Throwable thrown) {
                    if (format != null && format.contains("set configuration") && Thread.holdsLock(division)) {
                        while (electionThreads().anyMatch(state -> state != Thread.State.BLOCKED)) {
                            LockSupport.parkNanos(POLL_NANOS);
                        }
                        hasWaited.set(true);
                    }
                    return FilterReply.NEUTRAL;
                }
            };
        }

        private Stream<Thread.State> electionThreads() {
            String name = division.getMemberId() + "-FollowerState";
            return Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals(name))
                    .map(Thread::getState);
        }
    }

    @Test
    void learnerKeepsReceivingRaftLogEntriesAfterPromotionToVoter() throws IOException {
        LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            Member first = cluster.founders().getFirst();
            Member newcomer = RatisCluster.newcomer(4);
            for (Member founder : cluster.founders()) {
                cluster.start(founder);
            }
            cluster.proposeUntilCommitted(first, Bytes.utf8("first"));
            cluster.start(newcomer);
            change(cluster, newcomer, Standing.LEARNER);
            cluster.proposeUntilCommitted(first, Bytes.utf8("second"));
            cluster.await(
                    "the learner has the entry",
                    () -> cluster.state(newcomer).commands().contains("second"));
            AtomicBoolean hasWaited = new AtomicBoolean();
            logs.addTurboFilter(
                    new UntilElectionThreadWaits(((RatisConsensus) cluster.log(newcomer)).division, hasWaited)
                            .filter());

            change(cluster, newcomer, Standing.VOTER);

            cluster.proposeUntilCommitted(first, Bytes.utf8("third"));
            cluster.await(
                    "the new voter has the entry",
                    () -> cluster.state(newcomer).commands().contains("third"));
            assertThat(hasWaited).as("the filter has intercepted the promotion").isTrue();
        } finally {
            logs.resetTurboFilterList();
        }
    }

    private static void change(RatisCluster cluster, Member newcomer, Standing standing) {
        cluster.await(
                "the newcomer is a " + standing,
                () -> !cluster.ended(
                                "the change",
                                cluster.log(cluster.founders().getFirst()).change(new MemberChange(newcomer, standing)))
                        .isCompletedExceptionally());
    }
}
