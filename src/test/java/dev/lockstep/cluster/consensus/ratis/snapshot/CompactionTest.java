package dev.lockstep.cluster.consensus.ratis.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CompactionTest {
    private static final int KEPT_BYTES = 1600;
    private static final int ENTRY_BYTES = 100;

    private long neededIndex = Long.MAX_VALUE;
    private long appliedIndex;
    private final Compaction compaction = new Compaction(KEPT_BYTES, () -> neededIndex);

    private void applyUpTo(long index) {
        while (appliedIndex < index) {
            compaction.applied(++appliedIndex, ENTRY_BYTES);
        }
    }

    private void snapshot(long index, long previousIndex, long sizeBytes) {
        applyUpTo(index);
        compaction.begun(index);
        compaction.finished(previousIndex, sizeBytes);
    }

    @Test
    void compactionRemovesRaftLogEntriesOnlyUpToThePreviousSnapshot() {
        snapshot(10, -1, 1);
        assertThat(compaction.take()).isNegative();

        snapshot(20, 10, 1);
        assertThat(compaction.take()).isEqualTo(10);
        assertThat(compaction.take()).isNegative();
    }

    @Test
    void compactionLimitsTheRaftLogToTheSizeOfTheSnapshot() {
        snapshot(100, -1, 30 * ENTRY_BYTES);

        assertThat(compaction.take()).isEqualTo(70);
    }

    @Test
    void compactionKeepsRaftLogEntriesNewerThanTheSnapshot() {
        applyUpTo(20);
        compaction.begun(20);
        applyUpTo(1000);
        compaction.finished(-1, 1);

        assertThat(compaction.take()).isEqualTo(4);
    }

    @Test
    void compactionWaitsWhileAFollowerStillNeedsTheRaftLogEntries() {
        neededIndex = 10;
        snapshot(20, 10, 1);
        assertThat(compaction.take()).isNegative();

        neededIndex = 11;
        assertThat(compaction.take()).isEqualTo(10);
    }

    @Test
    void slowFollowerCannotDelayCompactionIndefinitely() {
        neededIndex = 10;
        snapshot(20, 10, 1);
        snapshot(140, 20, 1);
        assertThat(compaction.take()).isNegative();

        applyUpTo(150);
        assertThat(compaction.take()).isEqualTo(124);
    }

    @Test
    void snapshotFromTheLeaderCancelsADelayedCompaction() {
        neededIndex = 10;
        snapshot(20, 10, 1);
        compaction.loaded();
        neededIndex = Long.MAX_VALUE;

        assertThat(compaction.take()).isNegative();
    }
}
