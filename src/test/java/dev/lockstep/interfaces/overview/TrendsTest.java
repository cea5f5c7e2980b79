package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TrendsTest {
    private Instant now = Instant.parse("2026-03-18T09:00:00Z");
    private final Trends trends = new Trends(() -> now);

    @Test
    void onlyTheLast24HoursAreKept() {
        for (int minute = 0; minute < 2_000; minute++) {
            now = now.plusSeconds(60);
            trends.changed(minute);
            trends.measured(100L * minute, 7, minute);
            trends.measured(100L * minute, 0, minute);
        }

        Trends.Day day = trends.day();

        assertThat(day.changes()).hasSize(Trends.MINUTES).startsWith(560L).endsWith(1_999L);
        assertThat(day.firstMinute()).isEqualTo(now.getEpochSecond() / 60 - Trends.MINUTES + 1);
        assertThat(day.sentBytes()).containsOnly(100L);
        assertThat(day.lag()).containsOnly(7L);
    }

    @Test
    void quietPeriodsDoNotShowTheValuesOfEarlierPeriods() {
        trends.changed(50);
        assertThat(trends.lastMinute()).containsExactly(Map.entry(now.getEpochSecond(), 50L));

        now = now.plus(Duration.ofDays(1));

        assertThat(trends.lastMinute()).isEmpty();
        assertThat(trends.day().changes()).containsOnly(0L);
        assertThat(trends.changes()).isEqualTo(50);
    }

    @Test
    void clockThatIsSetBackLeavesOneValue() {
        now = now.minus(Duration.ofDays(3));
        trends.changed(1);

        assertThat(trends.day().changes()).containsExactly(1L);
    }
}
