package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SavedMarkTest {
    private static final String CLUSTER = "0b7e2a52-3c1d-4f6e-9a10-5d2c8e4f7b31.0";
    private static final String RECOVERED = "0b7e2a52-3c1d-4f6e-9a10-5d2c8e4f7b31.9f3c";
    private static final String OTHER = "c4d91e07-8a2b-4c35-b6f0-1e7a9d3c5f82.0";
    private static final Instant MARKED = Instant.parse("2026-12-21T13:00:00.900Z");
    private static final String LINE = SavedMark.line("release", 42, CLUSTER, MARKED);
    private static final String LINE_OF_1_2 = "release 42 2026-12-21T13:00:00Z";

    private static final SavedMark.Writes WHEN_MARKED = _ -> Optional.of(MARKED.plusMillis(200));
    private static final SavedMark.Writes LATER = _ -> Optional.of(MARKED.plusSeconds(10));
    private static final SavedMark.Writes NEVER = _ -> Optional.empty();

    private static boolean belongs(String line, String cluster, SavedMark.Writes writes) throws IOException {
        return SavedMark.parse(line).orElseThrow().belongsTo(cluster, writes);
    }

    @Test
    void markBelongsOnlyToTheClusterThatItNamesWhateverTheClocksShow() throws IOException {
        assertThat(belongs(LINE, CLUSTER, LATER)).isTrue();
        assertThat(belongs(LINE, OTHER, WHEN_MARKED)).isFalse();
    }

    @Test
    void markSurvivesARecoveryOnlyIfTheSurvivingLogHasIt() throws IOException {
        assertThat(belongs(LINE, RECOVERED, WHEN_MARKED)).isTrue();
        assertThat(belongs(LINE, RECOVERED, LATER)).isFalse();
        assertThat(belongs(LINE, RECOVERED, NEVER)).isFalse();
    }

    @Test
    void markOfAnEarlierReleaseBelongsToTheClusterWhoseJournalHasIt() throws IOException {
        assertThat(belongs(LINE_OF_1_2, CLUSTER, WHEN_MARKED)).isTrue();
        assertThat(belongs(LINE_OF_1_2 + " before the upgrade", CLUSTER, WHEN_MARKED))
                .isTrue();
        assertThat(belongs(LINE_OF_1_2, OTHER, LATER)).isFalse();
        assertThat(belongs(LINE_OF_1_2, OTHER, NEVER)).isFalse();
    }

    @Test
    void handwrittenLineWithoutATimeIsAPlainNameForALogIndex() throws IOException {
        assertThat(belongs("release 42", CLUSTER, NEVER)).isTrue();
        assertThat(belongs("release 42 see v1.0", CLUSTER, NEVER)).isTrue();
    }

    @Test
    void newLineIsShownAsInEarlierReleases() {
        assertThat(SavedMark.parse(LINE).orElseThrow().shownIn(LINE)).isEqualTo(LINE_OF_1_2);
    }
}
