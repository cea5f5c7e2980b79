package dev.lockstep.it;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Repeats an action at a fixed rate, to simulate a program that writes or reads steadily. Each repetition is
/// called a beat. To wait for a condition, use [Await] instead.
final class Rhythm implements AutoCloseable {
    private final ScheduledExecutorService drum = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> beats;

    /// The action that is repeated.
    interface Beat {
        void at(int count) throws Exception;
    }

    private Rhythm(Duration interval, int times, Beat beat) {
        AtomicInteger count = new AtomicInteger();
        beats = drum.scheduleAtFixedRate(() -> step(count, times, beat), 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// Runs the beats 0 to `times - 1`, and returns after the last one.
    static void play(Duration interval, int times, Beat beat) throws Exception {
        try (Rhythm rhythm = start(interval, times, beat)) {
            rhythm.join();
        }
    }

    static Rhythm start(Duration interval, int times, Beat beat) {
        return new Rhythm(interval, times, beat);
    }

    private static void step(AtomicInteger count, int times, Beat beat) {
        if (count.get() >= times) {
            throw new Finished();
        }
        try {
            beat.at(count.getAndIncrement());
        } catch (Exception e) {
            throw new IllegalStateException("beat " + (count.get() - 1), e);
        }
    }

    /// Waits until the last beat has finished.
    void join() throws Exception {
        try {
            var _ = beats.get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof Finished)) {
                throw e;
            }
        }
    }

    @Override
    public void close() {
        drum.shutdownNow();
        Await.until("the beat has ended", Duration.ofSeconds(30), drum::isTerminated);
    }

    /// Thrown after the last beat, because a fixed-rate task can end itself only with an exception.
    private static final class Finished extends RuntimeException {}
}
