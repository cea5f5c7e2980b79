package dev.lockstep.base.failure;

/// Derives codes from the messages of releases up to 1.1.0, which have no codes. No other class may decide by the
/// wording of Lockstep's messages. Those releases also look for the constants in the errors that this node sends,
/// so the constants must not change.
public final class OlderTexts {
    public static final String NOT_A_MEMBER = "is that of no member";
    public static final String CLONE = "a node with this key runs at ";
    static final String UNKNOWN_CALL = "no such call: ";
    private static final String NO_SPACE = "no space left";

    private OlderTexts() {}

    /// Converts an error that a peer has sent without a code, and removes the Java class names from it.
    public static CodedException peerError(String sent) {
        String text = sent.replaceAll("\\b(java|dev\\.lockstep)(\\.[a-z]+)+\\.[A-Z][\\w$]*: ", "");
        if (text.contains(CLONE)) {
            return new CodedException(ErrorCode.CLONE, text, text.substring(text.indexOf(CLONE) + CLONE.length()));
        }
        if (text.contains(NO_SPACE)) {
            return new CodedException(ErrorCode.NO_SPACE, text, text.substring(text.indexOf(NO_SPACE)));
        }
        if (text.contains(NOT_A_MEMBER)) {
            return new CodedException(ErrorCode.NOT_A_MEMBER, text);
        }
        return new CodedException(text.contains(UNKNOWN_CALL) ? ErrorCode.UNKNOWN_CALL : ErrorCode.OTHER, text);
    }

    public static ErrorCode ofHalt(String reason) {
        return reason.endsWith("lockstep resume --deletions") ? ErrorCode.FILES_MISSING : ErrorCode.OTHER;
    }

    public static ErrorCode ofWatch(String reason) {
        if (reason.contains("fs.inotify.max_user_instances")) {
            return ErrorCode.INOTIFY_INSTANCES;
        }
        return reason.contains("fs.inotify.max_user_watches") ? ErrorCode.INOTIFY_WATCHES : ErrorCode.OTHER;
    }

    public static ErrorCode ofExit(String reason) {
        return reason.contains(" was removed from the cluster") ? ErrorCode.REMOVED : ErrorCode.OTHER;
    }
}
