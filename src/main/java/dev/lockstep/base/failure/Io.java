package dev.lockstep.base.failure;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Callbacks that may throw an [IOException], and ways to call them if the caller does not need the reason for a
/// failure. Other exceptions are never caught.
public final class Io {
    private Io() {}

    public interface Action {
        void run() throws IOException;
    }

    public interface Supplier<T> {
        T get() throws IOException;
    }

    public interface Function<T, R> {
        R apply(T value) throws IOException;
    }

    public interface Lookup<T> {
        @Nullable
        T find() throws IOException;
    }

    public static boolean succeeds(Action action) {
        try {
            action.run();
            return true;
        } catch (IOException failed) {
            return false;
        }
    }

    /// Returns the result of the call, or `fallback` if the call fails.
    public static <T> T orElse(Supplier<T> call, T fallback) {
        try {
            return call.get();
        } catch (IOException failed) {
            return fallback;
        }
    }

    /// Returns null if the lookup finds nothing or fails.
    public static <T> @Nullable T orNull(Lookup<T> lookup) {
        try {
            return lookup.find();
        } catch (IOException failed) {
            return null;
        }
    }
}
