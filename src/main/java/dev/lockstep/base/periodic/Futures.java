package dev.lockstep.base.periodic;

import dev.lockstep.base.failure.Causes;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Waits for futures. A failed future is reported as an [IOException] whose cause is the [ExecutionException].
public final class Futures {
    private Futures() {}

    /// @throws IOException if the future failed or timed out; the message gives the reason in a form suitable for
    ///     users
    public static <T extends @Nullable Object> T await(Future<T> future, Duration timeout)
            throws IOException, InterruptedException {
        try {
            return get(future, timeout);
        } catch (TimeoutException late) {
            throw new IOException("timed out after " + timeout.toSeconds() + " s", late);
        }
    }

    /// @return the result, or empty if the future failed or timed out
    public static <T> Optional<T> tryAwait(Future<T> future, Duration timeout) throws InterruptedException {
        try {
            return Optional.of(await(future, timeout));
        } catch (IOException failed) {
            return Optional.empty();
        }
    }

    /// Like [#tryAwait], but also cancels the future if it has not completed when the wait ends. Use this only if
    /// no other thread waits for the same future.
    public static <T> Optional<T> awaitOrCancel(Future<T> request, Duration timeout) throws InterruptedException {
        try {
            return tryAwait(request, timeout);
        } finally {
            request.cancel(false);
        }
    }

    /// Waits for a future, and reports a timeout as a `TimeoutException` so that the caller can handle it
    /// separately.
    ///
    /// @throws IOException if the future failed
    public static <T extends @Nullable Object> T get(Future<T> future, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        try {
            return future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(Causes.message(failed), failed);
        }
    }

    /// Like [#get(Future, Duration)], for a future that enforces its own timeout.
    public static <T extends @Nullable Object> T get(Future<T> future) throws IOException, InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException failed) {
            throw new IOException(Causes.message(failed), failed);
        }
    }
}
