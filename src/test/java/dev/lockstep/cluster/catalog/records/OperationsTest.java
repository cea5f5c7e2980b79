package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Scene;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that each proposal takes effect only once.
final class OperationsTest {
    private final Scene scene = new Scene();

    private Proposal proposal(long incarnation, long sequence) {
        String text = incarnation + "." + sequence;
        return new Proposal(
                new OperationId(NODE1, incarnation, sequence), List.of(scene.create("f" + text, text)), List.of());
    }

    @Test
    void duplicateProposalTakesEffectOnlyOnce() {
        Proposal proposal = proposal(1, 1);
        Applied first = scene.propose(proposal);

        Applied second = scene.propose(proposal);

        assertThat(second.result()).isEqualTo(Result.DUPLICATE);
        assertThat(second.outcomes()).isEqualTo(first.outcomes()).hasSize(1);
        assertThat(second.touched()).isEmpty();
        assertThat(second.operation()).contains(proposal.operation());
        assertThat(scene.catalog.appliedIndex()).isEqualTo(2);
    }

    @Test
    void proposalResultsAreKeptOnlyWithinTheDeduplicationWindow() {
        for (int sequence = 1; sequence <= Operations.WINDOW; sequence++) {
            scene.propose(proposal(1, sequence));
        }
        assertThat(scene.propose(proposal(1, 1)).outcomes()).hasSize(1);

        scene.propose(proposal(1, Operations.WINDOW + 1));

        Applied tooOld = scene.propose(proposal(1, 1));
        assertThat(tooOld.result()).isEqualTo(Result.DUPLICATE);
        assertThat(tooOld.outcomes()).isEmpty();
    }

    @Test
    void proposalIsRefusedUntilThePreviousProposalIsApplied() {
        scene.propose(proposal(1, 1));

        assertThat(scene.propose(proposal(1, 3)).result()).isEqualTo(Result.GAP);
        assertThat(scene.propose(proposal(1, 2)).result()).isEqualTo(Result.APPLIED);
        assertThat(scene.propose(proposal(1, 3)).result()).isEqualTo(Result.APPLIED);
    }

    @Test
    void proposalFromAnOlderClientSessionIsRefused() {
        scene.propose(proposal(2, 1));

        assertThat(scene.propose(proposal(1, 1)).result()).isEqualTo(Result.STALE_INCARNATION);
        assertThat(scene.tree()).containsExactly("f2.1");
    }

    @Test
    void newClientSessionMustStartWithSequenceNumberOne() {
        scene.propose(proposal(1, 1));

        assertThat(scene.propose(proposal(2, 2)).result()).isEqualTo(Result.GAP);
        assertThat(scene.propose(proposal(1, 2)).result()).isEqualTo(Result.APPLIED);
        assertThat(scene.propose(proposal(7, 1)).result()).isEqualTo(Result.APPLIED);
        assertThat(scene.propose(proposal(7, 1)).result()).isEqualTo(Result.DUPLICATE);
    }
}
