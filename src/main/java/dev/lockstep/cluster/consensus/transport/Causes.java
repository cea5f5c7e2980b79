package dev.lockstep.cluster.consensus.transport;

import java.util.regex.Pattern;

/// Finds the root cause of a failure. The exceptions around it only name layers of a library.
public final class Causes {
    /// How Netty begins a message of the system, such as `finishConnect(..) failed with error(-111): `.
    private static final Pattern CALL = Pattern.compile("^\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

    private Causes() {}

    public static Throwable root(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /// The message of the root cause, in the words of the system alone.
    public static String text(Throwable failure) {
        Throwable root = root(failure);
        String message = root.getMessage();
        return message == null
                ? root.getClass().getSimpleName()
                : CALL.matcher(message).replaceFirst("");
    }
}
