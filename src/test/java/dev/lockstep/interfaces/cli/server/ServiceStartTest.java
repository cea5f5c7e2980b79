package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ServiceStartTest {
    private long seconds;
    private final ServiceStart start = new ServiceStart(() -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void serviceIsNotReadyUntilTheNodeHasCaughtUp() {
        seconds = 3600;
        assertThat(start.isOver(false, true)).isFalse();
        seconds += 2;
        assertThat(start.isOver(false, false)).as("during an election").isFalse();
        assertThat(start.isOver(true, true)).isTrue();
        assertThat(start.isOver(false, true)).isTrue();
    }

    @Test
    void serviceBecomesReadyAfterTenSecondsEvenIfThereIsNoQuorum() {
        seconds = 9;
        assertThat(start.isOver(false, false)).isFalse();
        seconds = 10;
        assertThat(start.isOver(false, false)).isTrue();
    }
}
