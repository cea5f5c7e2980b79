package dev.lockstep.replication.replica.database;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.index.Inode;
import org.junit.jupiter.api.Test;

final class CaptureBudgetTest {
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final long BYTES = 16_000_000;

    private final CaptureBudget budget = new CaptureBudget();

    @Test
    void databasesThatKeepChangingShareTheRate() {
        budget.spend(file(1), BYTES, 0);
        budget.spend(file(2), BYTES, 0);

        assertThat(budget.restNanos(file(1), true, 0)).isEqualTo(16 * SECOND_NANOS);
        assertThat(budget.restNanos(file(2), true, 0)).isEqualTo(32 * SECOND_NANOS);
        assertThat(budget.restNanos(file(1), true, 0)).isEqualTo(32 * SECOND_NANOS);
    }

    @Test
    void backupsThatAreWrittenOnceTakeNoShare() {
        for (int number = 1; number <= 10; number++) {
            budget.spend(file(number), BYTES, 0);
        }
        long _ = budget.restNanos(file(2), true, 0);
        budget.settled(file(2));
        long _ = budget.restNanos(file(3), false, 0);

        assertThat(budget.restNanos(file(1), true, 0)).isEqualTo(16 * SECOND_NANOS);
    }

    private static Inode file(int number) {
        return new Inode(0, number, 0, 0);
    }
}
