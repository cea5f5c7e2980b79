package dev.lockstep.base.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class HeapBudgetTest {
    @Test
    void sharesAddUpToTheStatedTotal() {
        assertThat(Stream.of(HeapBudget.values()).mapToInt(HeapBudget::bytes).sum())
                .isEqualTo(HeapBudget.TOTAL_BYTES);
    }

    @Test
    void manualStatesTheTotal() {
        assertThat(Path.of("docs/limits.md")).content().contains("budget of " + (HeapBudget.TOTAL_BYTES >> 20) + " MB");
    }
}
