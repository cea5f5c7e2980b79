package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RunningTimeTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration STEP = Duration.ofSeconds(10);

    @TempDir
    private Path directory;

    private long monotonicNanos = 17;
    private Instant wallClock = Instant.parse("2026-12-22T12:00:00Z");
    private RunningTime time;

    @BeforeEach
    void start() throws IOException {
        time = RunningTime.open(directory, new DurableFiles(), () -> monotonicNanos, () -> wallClock);
    }

    private void pass(Duration duration) {
        monotonicNanos += duration.toNanos();
        wallClock = wallClock.plus(duration);
    }

    private void restart(Duration pause) throws IOException {
        time.close();
        monotonicNanos = 5;
        wallClock = wallClock.plus(pause);
        start();
    }

    private long now() {
        return TimeUnit.MILLISECONDS.toNanos(wallClock.toEpochMilli());
    }

    private void assertAge(long wallNanos, Duration age) {
        assertThat(time.since(wallNanos)).isBetween(age.minus(STEP), age.plus(STEP));
    }

    @Test
    void runningTimeAccumulatesAcrossRestarts() throws Exception {
        long first = now();
        pass(DAY);
        restart(Duration.ofHours(5));
        long second = now();
        pass(DAY);
        assertThat(time.total()).isEqualTo(DAY.multipliedBy(2));
        assertAge(first, DAY.multipliedBy(2));
        assertAge(second, DAY);
        assertAge(now(), Duration.ZERO);
    }

    @Test
    void settingTheClockAheadDoesNotMakeFilesAppearOlder() throws Exception {
        long before = now();
        pass(DAY);
        restart(Duration.ofDays(60));
        assertAge(before, DAY);
        long ahead = now();
        pass(DAY);
        restart(Duration.ofDays(-60));
        assertAge(before, DAY.multipliedBy(2));
        assertAge(ahead, DAY);
    }

    /// A machine without a clock battery boots with a date in 1970. The date stays wrong until a time server
    /// answers.
    @Test
    void forwardClockCorrectionDoesNotMakeFilesLookOlder() {
        Instant right = wallClock;
        wallClock = Instant.ofEpochSecond(60);
        pass(Duration.ofMinutes(1));
        assertAge(now(), Duration.ZERO);
        long behind = now();
        pass(Duration.ofMinutes(1));
        wallClock = right;
        assertAge(behind, Duration.ofMinutes(1));
        assertAge(now(), Duration.ZERO);
    }

    @Test
    void fileAgeIsCappedAtTheTotalRunningTimeOfTheNode() {
        pass(DAY);
        assertAge(now() - DAY.multipliedBy(400).toNanos(), DAY);
    }

    @Test
    void fileAgeIsNotOverestimatedAfterACrash() throws Exception {
        pass(Duration.ofMinutes(50));
        long last = now();
        restart(Duration.ZERO);
        pass(Duration.ofMinutes(50));
        long lost = now();
        start();
        assertThat(time.total()).isEqualTo(Duration.ofMinutes(50));
        assertAge(lost, Duration.ZERO);
        assertThat(time.since(last)).isLessThan(Duration.ofMinutes(51));
    }

    @Test
    void totalUptimeIsResetIfTheSavedValueIsDamaged() throws Exception {
        restart(Duration.ZERO);
        Files.writeString(directory.resolve("running"), "garbage");
        start();
        assertThat(time.total()).isZero();
    }
}
