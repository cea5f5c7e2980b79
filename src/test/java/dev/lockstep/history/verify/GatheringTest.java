package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.PeerQuestions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/// Tests gathering with a peer that answers a ping only to a caller who is willing to wait for more than a second.
final class GatheringTest implements Gathering.Folder, PeerCalls {
    @Test
    void onlyAMemberThatIsKnownToBeSilentIsSkippedEarly() throws Exception {
        List<Member> members = List.of(BarrierReachTest.member(1), BarrierReachTest.member(2));
        Gathering gathering = new Gathering(
                members.getFirst().node(),
                this,
                new PeerQuestions(members.getFirst(), this, () -> members, () -> members));

        assertThat(gathering
                        .gather(RelativePath.ROOT, Set.of(members.getLast().node()), Duration.ofMinutes(1))
                        .absent())
                .containsExactly("node2");
        assertThat(gathering
                        .gather(RelativePath.ROOT, Set.of(), Duration.ofMinutes(1))
                        .absent())
                .isEmpty();
    }

    @Override
    public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
        return new CompletableFuture<>() {
            @Override
            public Bytes get(long time, TimeUnit unit) throws TimeoutException {
                if (unit.toSeconds(time) < 1) {
                    throw new TimeoutException();
                }
                return Bytes.EMPTY;
            }
        };
    }

    @Override
    public List<String> awaitCommitted(RelativePath top, boolean rescan, long deadline) {
        return List.of();
    }

    @Override
    public long readIndex(long deadline) {
        return 1;
    }

    @Override
    public List<String> awaitArrived(RelativePath top, long logIndex, long deadline) {
        return List.of();
    }

    @Override
    public void close() {}
}
