package dev.lockstep.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.retention.Edited;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PastTreeBudgetTest {
    private final Edited edited = new Edited();
    private final PastTreeBudget budget = new PastTreeBudget(10);

    /// Each log index has one change.
    @BeforeEach
    void write() {
        for (int i = 0; i < 100; i++) {
            edited.write("f" + i, "text", 0);
        }
    }

    private PastTreeBudget.Allowance reserve(long... moments) {
        return edited.catalog.read(view -> budget.reserve(view, moments));
    }

    @Test
    void momentWithMoreChangesSinceThanFitIsRefused() {
        assertThat(reserve(89).refusal().orElseThrow()).startsWith("more than 10 changes");
        assertThat(reserve(92, 97).refusal().orElseThrow()).startsWith("more than 10 changes");
        assertThat(reserve(90, 100).refusal()).isEmpty();
    }

    @Test
    void requestsShareTheMemoryUntilTheyEnd() {
        try (PastTreeBudget.Allowance first = reserve(94)) {
            assertThat(first.refusal()).isEmpty();
            try (PastTreeBudget.Allowance second = reserve(94)) {
                assertThat(second.refusal().orElseThrow()).endsWith("try again");
            }
            assertThat(reserve(94).refusal()).isPresent();
        }
        assertThat(reserve(90).refusal()).isEmpty();
    }
}
