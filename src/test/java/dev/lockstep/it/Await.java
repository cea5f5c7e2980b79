package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;
import org.awaitility.pollinterval.IterativePollInterval;

/// Polls until a condition holds. A check that throws an exception counts as "not yet", and is repeated.
final class Await {
    /// The first pause between two checks. Later pauses grow to about an eighth of the time waited so far,
    /// because frequent checks would slow the nodes down.
    private static final Duration FIRST_PAUSE = Duration.ofMillis(2);

    private static final Duration LAST_PAUSE = Duration.ofMillis(250);
    private static final Duration COMMAND_PAUSE = Duration.ofMillis(1500);
    private static final Duration SLACK = Duration.ofMinutes(1);

    private Await() {}

    static void until(String fact, Duration atMost, Callable<Boolean> look) {
        patient(fact, atMost).until(look);
    }

    static void untilAsserted(String fact, Duration atMost, ThrowingRunnable look) {
        patient(fact, atMost).untilAsserted(look);
    }

    /// Polls at long intervals. Use this for checks that run a Lockstep command, which takes about a second of
    /// processor time.
    static void byCommand(String fact, Duration atMost, Callable<Boolean> look) {
        patient(fact, atMost).pollInterval(COMMAND_PAUSE).until(look);
    }

    /// Polls at long intervals, like [#byCommand], until an assertion passes.
    static void assertedByCommand(String fact, Duration atMost, ThrowingRunnable look) {
        patient(fact, atMost).pollInterval(COMMAND_PAUSE).untilAsserted(look);
    }

    /// Asserts that the condition holds now and at every check during the given time.
    static void stays(String fact, Duration howLong, Callable<Boolean> look) {
        long endNanos = System.nanoTime() + howLong.toNanos();
        AtomicBoolean hasHeld = new AtomicBoolean(true);
        until(fact, howLong.plus(SLACK), () -> {
            hasHeld.set(look.call());
            return !hasHeld.get() || System.nanoTime() - endNanos >= 0;
        });
        assertThat(hasHeld).as(fact).isTrue();
    }

    private static ConditionFactory patient(String fact, Duration atMost) {
        return Awaitility.await(fact)
                .atMost(atMost)
                .pollDelay(Duration.ZERO)
                .pollInterval(IterativePollInterval.iterative(Await::next, FIRST_PAUSE))
                .ignoreExceptions();
    }

    private static Duration next(Duration pause) {
        Duration longer = pause.plus(pause.dividedBy(8)).plusMillis(1);
        return longer.compareTo(LAST_PAUSE) < 0 ? longer : LAST_PAUSE;
    }
}
