package dev.lockstep.cluster.consensus.transport;

import java.util.regex.Pattern;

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
        Throwable root = root(failure);
        String message = root.getMessage();
        return message == null
                ? root.getClass().getSimpleName()
                : CALL.matcher(message).replaceFirst("");
    }
}
