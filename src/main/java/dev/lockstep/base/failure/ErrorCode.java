package dev.lockstep.base.failure;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The kind of an error or a problem. Code decides by this value, and never by the wording of a message. Peers
/// and the API exchange the [#text], so a released constant must not be renamed.
public enum ErrorCode {
    OTHER,
    /// The peer runs a version that does not have the call.
    UNKNOWN_CALL,
    /// The caller is not permitted to make the call.
    REFUSED,
    NOT_A_MEMBER,
    /// Another process has the caller's key. The [CodedException#detail] is the address of that process.
    CLONE,
    /// The cluster has removed this node.
    REMOVED,
    NO_QUORUM,
    /// A change was proposed, and may still take effect.
    UNDECIDED,
    ALREADY_EXISTS,
    /// Bytes, inodes or the quota are exhausted. The [CodedException#detail] is the reason without a path.
    NO_SPACE,
    FILE_OPEN,
    /// An entry waits for another entry that cannot be written.
    BLOCKED,
    /// Deletions are halted, and `lockstep resume --deletions` would confirm them.
    FILES_MISSING,
    INOTIFY_WATCHES,
    INOTIFY_INSTANCES;

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /// Reads a [#text]. A code that only a newer version knows is [#OTHER].
    public static ErrorCode parse(String text) {
        return Stream.of(values())
                .filter(code -> code.text().equals(text))
                .findFirst()
                .orElse(OTHER);
    }

    public static ErrorCode of(@Nullable Throwable failure) {
        return Causes.find(failure, CodedException.class)
                .map(CodedException::code)
                .orElse(OTHER);
    }
}
