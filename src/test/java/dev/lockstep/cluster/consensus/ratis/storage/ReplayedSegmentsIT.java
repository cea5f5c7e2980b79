package dev.lockstep.cluster.consensus.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/// Tests that a long log does not stay in memory after it has been applied.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class ReplayedSegmentsIT {
    private static final int ENTRIES = 300;
    private static final int AT_ONCE = 50;
    private static final Bytes COMMAND = Bytes.utf8("x".repeat(1000));

    @TempDir
    private Path directory;

    @Test
    void raftLogSegmentsAreDroppedFromMemoryAfterBeingReplayed() throws Exception {
        try (RatisCluster cluster = new RatisCluster(directory, 100_000)) {
            startAll(cluster);
            fill(cluster, cluster.founders().getFirst());
            // The test restarts a follower. Ratis drops old segments from memory only when it closes a segment,
            // and a follower closes no segment when it returns to the same leader.
            Member back = follower(cluster);
            cluster.proposeToAll("the last one");
            cluster.stop(back);
            long replayed = ReplayedSegments.lastIndex(cluster.directory(back).resolve("current"));
            cluster.startFrom(back, 0);
            cluster.await("all entries are applied", () -> cluster.state(back).appliedIndex() >= ENTRIES);
            RaftLog log = ((RatisConsensus) cluster.log(back)).division.getRaftLog();
            assertThat(segments(log, replayed)).hasSizeGreaterThan(50);
            cluster.proposeUntilCommitted(back, COMMAND);
            // Segments that were written since the restart are not checked, because Ratis drops them when it
            // closes the next segment.
            cluster.await("no replayed segment is in memory", () -> !isAnyCached(segments(log, replayed)));
        }
    }

    @Test
    void leaderThatHasDroppedItsEntriesSendsThemFromDisk() throws Exception {
        try (RatisCluster cluster = new RatisCluster(directory, 100_000)) {
            startAll(cluster);
            cluster.proposeToAll("the first one");
            Member leader = cluster.leader();
            Member away = cluster.founders().stream()
                    .filter(member -> !member.equals(leader))
                    .findFirst()
                    .orElseThrow();
            cluster.stop(away);
            fill(cluster, leader);
            Path files = cluster.directory(leader).resolve("current");
            RaftLog log = ((RatisConsensus) cluster.log(leader)).division.getRaftLog();
            cluster.await("a closed segment is in memory", () -> {
                cluster.proposeUntilCommitted(leader, COMMAND);
                return isAnyCached(segments(log, ReplayedSegments.lastIndex(files)));
            });

            cluster.await("no closed segment is in memory", () -> {
                cluster.log(leader).dropCachedEntries();
                return !isAnyCached(segments(log, ReplayedSegments.lastIndex(files)));
            });
            cluster.start(away);

            cluster.await("all entries are applied", () -> cluster.state(away).appliedIndex() >= ENTRIES);
        }
    }

    /// Checks the applied index instead of counting proposals, because some proposals may fail on a busy machine.
    private static void fill(RatisCluster cluster, Member member) throws Exception {
        cluster.proposeUntilCommitted(member, COMMAND);
        while (cluster.state(member).appliedIndex() < ENTRIES) {
            List<CompletableFuture<Long>> proposals = Stream.generate(
                            () -> cluster.log(member).propose(COMMAND))
                    .limit(AT_ONCE)
                    .toList();
            cluster.awaitEnded("the proposals", proposals);
        }
    }

    private static Member follower(RatisCluster cluster) {
        return cluster.founders().stream()
                .filter(member -> cluster.log(member).status().role() != ConsensusStatus.RaftRole.LEADER)
                .findFirst()
                .orElseThrow();
    }

    private static void startAll(RatisCluster cluster) throws Exception {
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
    }

    private static Set<Object> segments(RaftLog log, long lastIndex) {
        Object cache = call(log, "getRaftLogCache");
        Set<Object> segments = new HashSet<>();
        for (long index = log.getStartIndex(); index <= lastIndex; index++) {
            segments.add(ReflectionSupport.invokeMethod(
                    ReflectionSupport.findMethod(cache.getClass(), "getSegment", long.class)
                            .orElseThrow(),
                    cache,
                    index));
        }
        return segments;
    }

    private static Object call(Object owner, String method) {
        return Objects.requireNonNull(ReflectionSupport.invokeMethod(
                ReflectionSupport.findMethod(owner.getClass(), method).orElseThrow(), owner));
    }

    private static boolean isAnyCached(Set<Object> segments) {
        for (Object segment : segments) {
            if ((Boolean) call(segment, "hasCache")) {
                return true;
            }
        }
        return false;
    }
}
