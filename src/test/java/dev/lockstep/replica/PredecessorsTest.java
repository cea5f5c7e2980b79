package dev.lockstep.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.model.RelativePath;
import dev.lockstep.replica.Predecessors.Wait;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PredecessorsTest {
    /// The earlier file is in `a/b`.
    @ParameterizedTest
    @CsvSource(textBlock = """
        # earlier is long, directory, new, waited milliseconds, waits
        false, other, false, 1999,   FOR_FILES
        false, other, true,  2000,   NONE
        false, a/b,   false, 2000,   NONE
        false, a/b,   true,  600000, FOR_FILES
        false, a,     true,  600000, FOR_FILES
        false, a/b/c, true,  2000,   NONE
        true,  other, true,  0,      NONE
        true,  a,     true,  0,      NONE
        true,  a/b,   false, 0,      NONE
        true,  a/b,   true,  59999,  FOR_LONG_FILE
        true,  a/b,   true,  60000,  NONE
        """)
    void aFileWaitsForAnEarlierOne(boolean isLong, String directory, boolean isNew, long millis, Wait expected) {
        Predecessors earlier = new Predecessors();
        earlier.add(RelativePath.of("a/b"), isLong);
        assertThat(earlier.of(
                        RelativePath.of(directory),
                        isNew,
                        Duration.ofMillis(millis).toNanos()))
                .isEqualTo(expected);
    }
}
