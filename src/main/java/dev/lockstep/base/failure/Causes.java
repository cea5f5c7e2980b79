package dev.lockstep.base.failure;

import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the root cause of a failure. The wrapping exceptions are not useful to an administrator, because they
/// only name the library layers that the failure passed through.
public final class Causes {
    /// Matches the prefix that Netty adds to an operating system error, such as `finishConnect(..) failed with
    /// error(-111): `.
    private static final Pattern CALL = Pattern.compile("^\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

    private Causes() {}

    public static Throwable root(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /// Returns the message of the root cause, without the prefix that Netty adds.
    public static String text(Throwable failure) {
        return CALL.matcher(message(root(failure))).replaceFirst("");
    }

    /// Returns the message of a failure, without Java class names. A wrapper that has no message of its own, such
    /// as the exception of a future, is skipped.
    public static String message(Throwable failure) {
        Throwable cause = failure.getCause();
        String message = failure.getMessage();
        if (cause != null && (message == null || message.equals(cause.toString()))) {
            return message(cause);
        }
        String words = failure.getClass().getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", " ");
        String kind = words.toLowerCase(Locale.ROOT)
                .replaceFirst(" ?exception$", " error")
                .strip();
        boolean isOnlyPath = failure instanceof FileSystemException file && file.getReason() == null;
        return message == null ? kind : isOnlyPath ? message + ": " + kind : message;
    }

    /// Returns the failure itself or its outermost cause of the given type.
    public static <T extends Throwable> Optional<T> find(@Nullable Throwable failure, Class<T> type) {
        return failure == null || type.isInstance(failure)
                ? Optional.ofNullable(type.cast(failure))
                : find(failure.getCause(), type);
    }
}
