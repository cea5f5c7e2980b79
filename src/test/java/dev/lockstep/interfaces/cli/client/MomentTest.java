package dev.lockstep.interfaces.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MomentTest {
    private static final Clock NOW = Clock.fixed(Instant.parse("2026-12-21T14:03:11Z"), ZoneId.of("Europe/Berlin"));

    @ParameterizedTest
    @CsvSource({
        "184221,                184221",
        "13:00,                 2026-12-21T12:00:00Z",
        "9:30,                  2026-12-21T08:30:00Z",
        "16:00,                 2026-12-20T15:00:00Z",
        "2h,                    2026-12-21T12:03:11Z",
        "10 minutes ago,        2026-12-21T13:53:11Z",
        "yesterday,             2026-12-19T23:00:00Z",
        "2026-12-01,            2026-11-30T23:00:00Z",
        "2026-12-01T13:00,      2026-12-01T12:00:00Z",
        "2026-12-01T13:00:00Z,  2026-12-01T13:00:00Z"
    })
    void parserAcceptsLogIndexesTimesDatesAndDurations(String typed, String meant) {
        assertThat(Moment.parse(typed, NOW)).isEqualTo(meant);
    }

    @Test
    void formattedLocalTimeCanBeParsedAgain() {
        String shown = Moment.whole("2026-12-21T08:56:07.25Z", NOW.getZone());

        assertThat(shown).isEqualTo("2026-12-21T09:56:07+01:00");
        assertThat(Moment.parse(shown, NOW)).isEqualTo("2026-12-21T08:56:07Z");
    }

    @Test
    void errorForAnInvalidTimeShowsAValidExample() {
        for (String typed : new String[] {"", "soon", "25:00", "2 fortnights", "-5"}) {
            assertThatThrownBy(() -> Moment.parse(typed, NOW))
                    .hasMessageContaining("write it like 184221 (a log index), 13:00");
        }
    }
}
