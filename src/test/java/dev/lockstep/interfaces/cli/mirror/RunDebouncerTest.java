package dev.lockstep.interfaces.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.mirror.Mirror;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RunDebouncerTest {
    private long seconds;
    private final RunDebouncer debouncer = new RunDebouncer(() -> TimeUnit.SECONDS.toNanos(seconds));

    /// A change is `c` for a served file and `r` for an unpublished release, followed by a range of seconds.
    @ParameterizedTest
    @CsvSource({
        "c5-5 c9-9, 5 9",
        "c0-10, 0 12",
        "c0-70, 0 30 60 72",
        "r0-40 r50-90 c91-91, 91",
        "r0-9 c10-10 r11-15, 10 45"
    })
    void burstRunsTheCommandAtItsBeginningAndEnd(String changes, String expected) {
        StringJoiner runs = new StringJoiner(" ");
        Mirror.ChangeCounts counts = new Mirror.ChangeCounts(0, 0);
        for (long handled = 0; seconds < 200; seconds++) {
            for (String change : changes.split(" ")) {
                String[] range = change.substring(1).split("-");
                if (Long.parseLong(range[0]) <= seconds && seconds <= Long.parseLong(range[1])) {
                    counts = new Mirror.ChangeCounts(
                            counts.all() + 1, counts.served() + (change.startsWith("c") ? 1 : 0));
                }
            }
            if (counts.all() > handled && debouncer.delay(counts).isZero()) {
                debouncer.ran(true);
                handled = counts.all();
                runs.add(Long.toString(seconds));
            }
        }
        assertThat(runs).hasToString(expected);
    }
}
