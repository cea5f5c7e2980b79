package dev.lockstep.base.periodic;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Polls or retries on the caller's thread, at a fixed interval or with backoff. The first attempt starts
/// immediately. The timeout never interrupts an attempt: it is only checked after each attempt has finished.
public record Polling(Duration pauseMin, Duration pauseMax, Duration timeout) {
    /// One try of the operation that is polled or retried.
    ///
    /// @param <E> the checked exception that the attempt may throw
    @FunctionalInterface
    public interface Attempt<T extends @Nullable Object, E extends Exception> {
        T run() throws E, InterruptedException;
    }

    /// Returns a policy with a fixed interval and no timeout.
    public static Polling every(Duration interval) {
        return backingOff(interval, interval);
    }

    /// Returns a policy with exponential backoff and no timeout. Each pause is one eighth of the time waited so
    /// far, but at least `pauseMin` and at most `pauseMax`.
    public static Polling backingOff(Duration pauseMin, Duration pauseMax) {
        return new Polling(pauseMin, pauseMax, Duration.ofNanos(Long.MAX_VALUE));
    }

    public Polling atMost(Duration time) {
        return new Polling(pauseMin, pauseMax, time);
    }

    /// Polls a condition, and returns whether it became true before the timeout.
    public <E extends Exception> boolean until(Attempt<Boolean, E> condition) throws E, InterruptedException {
        return poll(condition, Boolean::booleanValue);
    }

    /// Repeats an attempt until `isFinal` accepts its result. After the timeout, returns the last result instead.
    public <T, E extends Exception> T poll(Attempt<T, E> attempt, Predicate<T> isFinal) throws E, InterruptedException {
        long begunNanos = System.nanoTime();
        while (true) {
            T result = attempt.run();
            if (isFinal.test(result) || !tryPause(begunNanos)) {
                return result;
            }
        }
    }

    /// Repeats an attempt until it succeeds or the timeout expires.
    ///
    /// @throws IOException the failure of the last attempt
    public <T extends @Nullable Object> T retry(Attempt<T, IOException> attempt)
            throws IOException, InterruptedException {
        return retry(attempt, _ -> true);
    }

    /// Like [#retry(Attempt)], but throws immediately if a failure is not transient.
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

    /// Returns the time remaining until a deadline given in [System#nanoTime], or zero if the deadline has
    /// passed.
    public static Duration left(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }

    /// Sleeps until the next attempt is due. Returns false without sleeping if the timeout has expired.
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
