package dev.lockstep.base.periodic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PollingTest {
    private static final Polling ENDLESS = Polling.every(Duration.ZERO);
    private static final Polling OVER = ENDLESS.atMost(Duration.ZERO);

    private final AtomicInteger attempts = new AtomicInteger();

    @Test
    void pollingStopsAtTheFirstAcceptedResult() throws Exception {
        assertThat(ENDLESS.poll(attempts::incrementAndGet, number -> number >= 3))
                .isEqualTo(3);
    }

    @Test
    void zeroTimeoutAllowsExactlyOneAttempt() throws Exception {
        assertThat(OVER.until(() -> true)).isTrue();
        assertThat(OVER.until(() -> attempts.incrementAndGet() > 1)).isFalse();
    }

    @Test
    void failuresAreRetriedUntilTheTimeout() throws Exception {
        assertThatThrownBy(() -> OVER.retry(this::failTwice)).hasMessage("attempt 1");
        assertThat(ENDLESS.retry(this::failTwice)).isEqualTo(3);
    }

    @Test
    void permanentFailureIsNotRetried() {
        assertThatThrownBy(() -> ENDLESS.retry(this::failTwice, _ -> attempts.get() < 2))
                .hasMessage("attempt 2");
    }

    @Test
    void backoffDelayGrowsFromTheMinimumToTheMaximum() {
        Polling polling = Polling.backingOff(Duration.ofMillis(50), Duration.ofSeconds(1));
        assertThat(Stream.of(0, 800, 4000, 60_000).map(Duration::ofMillis).map(polling::pauseAfter))
                .extracting(Duration::toMillis)
                .containsExactly(50L, 100L, 500L, 1000L);
    }

    private int failTwice() throws IOException {
        if (attempts.incrementAndGet() <= 2) {
            throw new IOException("attempt " + attempts);
        }
        return attempts.get();
    }
}
