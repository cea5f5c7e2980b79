package dev.lockstep.interfaces.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.node.status.CatchUpProgress.Totals;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CatchUpProgressTest {
    private static final Totals CATALOG = new Totals(1000, 8_000_000);

    private long seconds;
    private final CatchUpProgress progress = new CatchUpProgress(() -> TimeUnit.SECONDS.toNanos(seconds));

    private CatchUpStatus at(long second, long files) {
        seconds = second;
        return progress.of(CATALOG, new Totals(files, files * 8000), 0);
    }

    @Test
    void catchUpTimeEstimateExcludesTheWaitForTheFirstFile() {
        assertThat(at(0, 0).secondsLeft()).isNull();
        assertThat(at(20, 0).secondsLeft()).isNull();
        assertThat(at(25, 100)).isEqualTo(new CatchUpStatus(100, 1000, 800_000, 8_000_000, 45L));
    }

    @Test
    void timeEstimateUsesTheRecentTransferRate() {
        at(0, 0);
        at(10, 500);
        at(30, 520);
        assertThat(at(50, 540).secondsLeft()).isEqualTo(460);
        at(70, 540);
        assertThat(at(90, 540).secondsLeft()).isNull();
    }

    @Test
    void outdatedLocalFilesDoNotCountAsDownloaded() {
        assertThat(progress.of(CATALOG, new Totals(1200, 9_000_000), 300))
                .isEqualTo(new CatchUpStatus(700, 1000, 8_000_000, 8_000_000, null));
    }

    @Test
    void slowStartIsNotExtrapolatedUntilItHasLasted() {
        at(0, 0);
        assertThat(at(5, 1).secondsLeft()).isNull();
        assertThat(at(20, 2).secondsLeft()).isEqualTo(9980);
    }
}
