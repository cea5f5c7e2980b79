package dev.lockstep.base.periodic;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Polls or retries on the caller's thread, at a fixed interval or with backoff. The first attempt is made at once. No
/// attempt is cut short: the last one is the first that ends after the timeout.
public record Polling(Duration pauseMin, Duration pauseMax, Duration timeout) {
    /// @param <E> the checked exception that it may throw
    @FunctionalInterface
    public interface Attempt<T extends @Nullable Object, E extends Exception> {
        T run() throws E, InterruptedException;
    }

    /// Without a timeout.
    public static Polling every(Duration interval) {
        return backingOff(interval, interval);
    }

    /// Exponential backoff, without a timeout. Within the bounds each pause is an eighth of the time waited so far,
    /// so polling prolongs a wait by an eighth at most.
    public static Polling backingOff(Duration pauseMin, Duration pauseMax) {
        return new Polling(pauseMin, pauseMax, Duration.ofNanos(Long.MAX_VALUE));
    }

    public Polling atMost(Duration time) {
        return new Polling(pauseMin, pauseMax, time);
    }

    /// @return whether the condition came true in time
    public <E extends Exception> boolean until(Attempt<Boolean, E> condition) throws E, InterruptedException {
        return poll(condition, Boolean::booleanValue);
    }

    /// @return the first result that is final, or else the last one
    public <T, E extends Exception> T poll(Attempt<T, E> attempt, Predicate<T> isFinal) throws E, InterruptedException {
        long begunNanos = System.nanoTime();
        while (true) {
            T result = attempt.run();
            if (isFinal.test(result) || !tryPause(begunNanos)) {
                return result;
            }
        }
    }

    /// Repeats an attempt for as long as it fails.
    ///
    /// @throws IOException the failure of the last attempt
    public <T extends @Nullable Object> T retry(Attempt<T, IOException> attempt)
            throws IOException, InterruptedException {
        return retry(attempt, _ -> true);
    }

    /// Like [#retry(Attempt)], but a failure that is not transient is thrown at once.
    public <T extends @Nullable Object> T retry(Attempt<T, IOException> attempt, Predicate<IOException> isTransient)
            throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        while (true) {
            try {
                return attempt.run();
            } catch (IOException failed) {
                if (!isTransient.test(failed) || !tryPause(begunNanos)) {
                    throw failed;
                }
            }
        }
    }

    /// The time up to a deadline on the clock of [System#nanoTime]; zero once it has passed.
    public static Duration left(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }

    /// @return false, at once, if the time is over
    private boolean tryPause(long begunNanos) throws InterruptedException {
        Duration waited = Duration.ofNanos(System.nanoTime() - begunNanos);
        if (waited.compareTo(timeout) >= 0) {
            return false;
        }
        Thread.sleep(pauseAfter(waited));
        return true;
    }

    Duration pauseAfter(Duration waited) {
        return Duration.ofNanos(Math.clamp(waited.toNanos() / 8, pauseMin.toNanos(), pauseMax.toNanos()));
    }
}
