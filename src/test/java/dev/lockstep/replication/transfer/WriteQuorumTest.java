package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WriteQuorumTest {
    private final List<String> requests = new ArrayList<>();

    private WriteQuorum ofThree() {
        WriteQuorum majority = new WriteQuorum(3, 2);
        majority.reserve(() -> requests.add("own copy"));
        return majority;
    }

    @Test
    void senderStoresNoExtraLocalCopyIfBothPeersStoreTheFile() {
        WriteQuorum majority = ofThree();
        majority.answered(true, null);
        assertThat(majority.reached()).isNotDone();
        majority.answered(true, null);
        assertThat(majority.reached()).isCompleted();
        assertThat(requests).isEmpty();
    }

    @Test
    void unresponsivePeerIsRetriedOnlyAsALastResort() {
        WriteQuorum majority = ofThree();
        majority.markLate(() -> requests.add("silent peer"));
        assertThat(requests).containsExactly("own copy");
        majority.answered(false, null);
        assertThat(requests).containsExactly("own copy", "silent peer");
        majority.answered(true, null);
        majority.answered(true, null);
        assertThat(majority.reached()).isCompleted();
    }

    @Test
    void quorumWriteFailsOnlyAfterAllVotersHaveAnswered() {
        WriteQuorum majority = ofThree();
        majority.answered(false, null);
        majority.answered(false, null);
        assertThat(majority.reached()).isNotDone();
        majority.answered(true, null);
        assertThat(majority.reached()).isCompletedExceptionally();
    }

    @Test
    void singleNodeClusterReachesQuorumByCopyingTheFileLocally() {
        WriteQuorum majority = new WriteQuorum(1, 0);
        majority.reserve(() -> requests.add("own copy"));
        assertThat(requests).containsExactly("own copy");
        majority.answered(true, null);
        assertThat(majority.reached()).isCompleted();
    }
}
