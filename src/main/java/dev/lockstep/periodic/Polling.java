package dev.lockstep.periodic;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Polls or retries on the caller's thread, at a fixed interval. The first attempt is made at once. No attempt is cut
/// short: the last one is the first that ends after the timeout.
///
/// @param interval the pause between two attempts
public record Polling(Duration interval, Duration timeout) {
    /// @param <E> the checked exception that it may throw
    @FunctionalInterface
    public interface Attempt<T extends @Nullable Object, E extends Exception> {
        T run() throws E, InterruptedException;
    }

    /// Without a timeout.
    public static Polling every(Duration interval) {
        return new Polling(interval, Duration.ofNanos(Long.MAX_VALUE));
    }

    public Polling atMost(Duration time) {
        return new Polling(interval, time);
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
            if (isFinal.test(result) || isOver(begunNanos)) {
                return result;
            }
            Thread.sleep(interval);
        }
    }

    /// Repeats an attempt for as long as it fails.
    ///
    /// @throws IOException the failure of the last attempt
    public <T extends @Nullable Object> T retry(Attempt<T, IOException> attempt)
            throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        while (true) {
            try {
                return attempt.run();
            } catch (IOException failed) {
                if (isOver(begunNanos)) {
                    throw failed;
                }
            }
            Thread.sleep(interval);
        }
    }

    /// The time up to a deadline on the clock of [System#nanoTime]; zero once it has passed.
    public static Duration left(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }

    private boolean isOver(long begunNanos) {
        return Duration.ofNanos(System.nanoTime() - begunNanos).compareTo(timeout) >= 0;
    }
}
