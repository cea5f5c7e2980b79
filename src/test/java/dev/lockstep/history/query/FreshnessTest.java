package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class FreshnessTest {
    private static final Duration LEASE = Duration.ofNanos(100);

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicBoolean hasQuorum = new AtomicBoolean(true);

    @Test
    void confirmationIsValidFromTheStartOfTheReadAndNotFromItsEnd() throws InterruptedException {
        Freshness freshness = new Freshness(() -> nanos.addAndGet(60) > 0 && hasQuorum.get(), nanos::get);
        assertThat(freshness.await(LEASE)).isTrue();
        hasQuorum.set(false);
        assertThat(freshness.await(LEASE)).isTrue();

        nanos.set(100);
        assertThat(freshness.await(LEASE)).isFalse();
        hasQuorum.set(true);
        assertThat(freshness.await(LEASE)).isTrue();
    }
}
