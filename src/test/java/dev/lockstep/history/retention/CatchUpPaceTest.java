package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CatchUpPaceTest {
    private final CatchUpPace pace = new CatchUpPace();

    @Test
    void catchUpIsBriskForAsLongAsItWritesFiles() {
        for (int second = 0; second < 60; second += 3) {
            assertThat(isBrisk(20_000, 100L * second, second)).isTrue();
        }
    }

    @Test
    void savesBesideAStuckCatchUpDoNotMakeItBrisk() {
        assertThat(isBrisk(20_000, 0, 0)).isTrue();
        assertThat(isBrisk(20_000, 4, 4)).isTrue();
        assertThat(isBrisk(20_000, 5, 5)).isFalse();
        assertThat(isBrisk(19_000, 1005, 6)).isTrue();
    }

    @Test
    void fewLackingFilesAreNotACatchUp() {
        assertThat(isBrisk(10, 0, 0)).isFalse();
        assertThat(isBrisk(10, 1000, 1)).isFalse();
        assertThat(isBrisk(20_000, 1000, 100)).isTrue();
    }

    private boolean isBrisk(long lacking, long written, int second) {
        return pace.isBrisk(lacking, written, TimeUnit.SECONDS.toNanos(second));
    }
}
