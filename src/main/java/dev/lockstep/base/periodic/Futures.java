package dev.lockstep.base.periodic;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Blocks until a future is done. Its failure is an [IOException], with the [ExecutionException] as the cause.
public final class Futures {
    private Futures() {}

    /// @throws IOException if the future failed or took too long; the message gives the reason, for users
    public static <T extends @Nullable Object> T await(Future<T> future, Duration timeout)
            throws IOException, InterruptedException {
        try {
            return future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            while (cause instanceof CompletionException && cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IOException(String.valueOf(cause.getMessage()), failed);
        } catch (TimeoutException late) {
            throw new IOException("not done in " + timeout.toSeconds() + " s", late);
        }
    }

    /// @return empty if the future failed or took too long
    public static <T> Optional<T> tryAwait(Future<T> future, Duration timeout) throws InterruptedException {
        try {
            return Optional.of(await(future, timeout));
        } catch (IOException failed) {
            return Optional.empty();
        }
    }

    /// Like [#tryAwait], for a request that only the caller waits for: it is cancelled when the caller gives up.
    public static <T> Optional<T> awaitOrCancel(Future<T> request, Duration timeout) throws InterruptedException {
        try {
            return tryAwait(request, timeout);
        } finally {
            request.cancel(false);
        }
    }

    /// For callers to whom a late result is no failure.
    ///
    /// @throws IOException if the future failed; the message also names the type of the failure
    public static <T extends @Nullable Object> T get(Future<T> future, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        try {
            return future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(String.valueOf(failed.getMessage()), failed);
        }
    }

    /// Like [#get(Future, Duration)], for a future that has a time limit of its own.
    public static <T extends @Nullable Object> T get(Future<T> future) throws IOException, InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException failed) {
            throw new IOException(String.valueOf(failed.getMessage()), failed);
        }
    }
}
