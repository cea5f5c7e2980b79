package dev.lockstep.base.periodic;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
final class PeriodicTest {
    private final CompletableFuture<Throwable> failed = new CompletableFuture<>();
    private final CompletableFuture<Thread> running = new CompletableFuture<>();
    private final AtomicInteger rounds = new AtomicInteger();

    static Stream<Periodic.Task> defects() {
        return Stream.of(
                () -> {
                    throw new IllegalStateException("wrong");
                },
                () -> {
                    throw new StackOverflowError("wrong");
                },
                () -> {
                    throw new InterruptedException("wrong");
                });
    }

    @ParameterizedTest
    @MethodSource("defects")
    void unexpectedExceptionIsReportedWithTheThreadName(Periodic.Task defect) throws Exception {
        Periodic.Task thirdFails = () -> {
            running.complete(Thread.currentThread());
            if (rounds.incrementAndGet() == 3) {
                defect.run();
            }
        };
        Periodic.every("sweeper", Duration.ZERO, thirdFails, failed::complete).start();
        running.get().join();
        assertThat(rounds).hasValue(3);
        assertThat(failed.resultNow())
                .hasMessageStartingWith("a defect in the thread sweeper: ")
                .hasRootCauseMessage("wrong");
    }

    @Test
    void loopEndsWhenTheTaskDoesNotRequestAnotherRun() throws Exception {
        Periodic.Round twice = () -> {
            running.complete(Thread.currentThread());
            return rounds.incrementAndGet() < 2 ? Optional.of(Duration.ZERO) : Optional.empty();
        };
        Periodic.paced("twice", twice, failed::complete).start();
        running.get().join();
        assertThat(rounds).hasValue(2);
        assertThat(failed).isNotDone();
    }

    @Test
    void taskExceptionIsNotReportedIfCausedByShutdown() throws Exception {
        Periodic.Task waits = () -> {
            running.complete(Thread.currentThread());
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException closed) {
                throw new IllegalStateException("the store is closed", closed);
            }
        };
        try (Periodic loop = Periodic.every("waits", Duration.ZERO, waits, failed::complete)) {
            loop.start();
            running.get();
        }
        running.get().join();
        assertThat(failed).isNotDone();
    }

    @Test
    void taskFirstRunsAfterTheInitialDelay() {
        try (Periodic loop = Periodic.every("late", Duration.ofDays(1), rounds::incrementAndGet, failed::complete)) {
            loop.start();
        }
        assertThat(rounds).hasValue(0);
        assertThat(failed).isNotDone();
    }
}
