package dev.lockstep.replication.order;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BulkWorkTest {
    private static final long SECOND = 1_000_000_000L;

    private final BulkWork bulk = new BulkWork(BulkWork.CHANGES_MIN);

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 700, 5000})
    void copyMakesOnlyItsOwnTreeBusy(int filesPerDirectory) {
        for (int i = 0; i < 5000; i++) {
            bulk.count(RelativePath.of("site/release/" + i / filesPerDirectory + "/" + i), 0);
        }

        assertThat(contains("site/release/0/0", 0)).isTrue();
        assertThat(contains("site/uploads/photo", 0)).isFalse();
        assertThat(contains("site/index", 0)).isFalse();
        assertThat(contains("site/release/0/0", SECOND)).as("a later save").isFalse();
    }

    @Test
    void flatCopyLeavesSubdirectoriesQuiet() {
        for (int i = 0; i < 2000; i++) {
            bulk.count(RelativePath.of("site/" + i), 0);
        }

        assertThat(contains("site/7", 0)).isTrue();
        assertThat(contains("site/uploads/photo", 0)).isFalse();
    }

    @Test
    void steadyTrickleIsNoBulkWork() {
        for (int i = 0; i < 5000; i++) {
            bulk.count(RelativePath.of("site/" + i), i * SECOND);
        }

        assertThat(contains("site/7", 7 * SECOND)).isFalse();
        assertThat(bulk.sinceNanos()).isEmpty();
    }

    private boolean contains(String path, long nanos) {
        return bulk.contains(RelativePath.of(path), nanos);
    }
}
