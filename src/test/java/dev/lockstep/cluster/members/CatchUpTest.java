package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class CatchUpTest {
    private final Log log = new Log();
    private int done;
    private long handledIndex;
    private final CatchUp catchUp = new CatchUp(log, () -> handledIndex, () -> done++);

    private void assertBehind() throws InterruptedException {
        assertThat(catchUp.round()).isPresent();
        assertThat(catchUp.isDone()).isFalse();
        assertThat(done).isZero();
    }

    private void assertCatchesUp() throws InterruptedException {
        assertThat(catchUp.round()).isEmpty();
        assertThat(catchUp.isDone()).isTrue();
        assertThat(done).isOne();
    }

    /// The first entry of a log does not change the catalog, but a majority must have that entry before the
    /// cluster can survive the failure of its leader.
    @Test
    void nodeWithEmptyLogHasNotCaughtUp() throws InterruptedException {
        log.appliedIndex = -1;
        log.committed = CompletableFuture.completedFuture(0L);
        assertBehind();
        log.appliedIndex = 0;
        assertCatchesUp();
    }

    @Test
    void nodeIsNotCaughtUpUntilRaftLogEntriesReachTheFolder() throws InterruptedException {
        log.appliedIndex = 7;
        log.committed = CompletableFuture.completedFuture(7L);
        handledIndex = 6;
        assertBehind();
        log.committed = CompletableFuture.completedFuture(9L);
        handledIndex = 7;
        assertCatchesUp();
        assertThat(catchUp.logIndex()).hasValue(7);
    }

    @Test
    void commitIndexIsRequestedAgainIfNoLeaderIsKnown() throws InterruptedException {
        log.committed = CompletableFuture.failedFuture(new IOException("no leader is known"));
        assertBehind();
        log.committed = CompletableFuture.completedFuture(0L);
        assertCatchesUp();
    }

    private static final class Log implements Consensus {
        private long appliedIndex;
        private CompletableFuture<Long> committed = new CompletableFuture<>();

        @Override
        public boolean discardUpTo(long logIndex) {
            throw new AssertionError("catching up must not discard the log");
        }

        @Override
        public CompletableFuture<Long> readIndex() {
            return committed;
        }

        @Override
        public ConsensusStatus status() {
            return new ConsensusStatus(
                    ConsensusStatus.RaftRole.FOLLOWER, null, 1, appliedIndex, appliedIndex, -1, true, List.of());
        }

        @Override
        public CompletableFuture<Long> propose(Bytes command) {
            throw new AssertionError("catching up must not propose commands");
        }

        @Override
        public MemberList members() {
            return new MemberList(0, List.of(), List.of());
        }

        @Override
        public CompletableFuture<Void> change(MemberChange change) {
            throw new AssertionError("catching up must not change the members");
        }

        @Override
        public CompletableFuture<Void> transferLeadership(Member to) {
            throw new AssertionError("catching up must not transfer the leadership");
        }

        @Override
        public void close() {}
    }
}
