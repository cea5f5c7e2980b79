package dev.lockstep.disk.content.space;

import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Thrown if a node cannot write a content to its own disk. Retrying or fetching from another peer does not help
/// until an administrator has fixed the cause, so the message is shown in the status.
public sealed class WriteRefused extends IOException permits InsufficientSpace {
    private static final long serialVersionUID = 1;

    /// Creates the exception.
    ///
    /// @param reason a phrase that completes the sentence "the node has ...", such as "no space left"
    public WriteRefused(String reason) {
        super(reason);
    }

    static WriteRefused by(FolderException error) {
        WriteRefused refused =
                new WriteRefused((error.errno() == Errno.NO_SPACE ? "" : "a write error: ") + error.reason());
        refused.initCause(error);
        return refused;
    }

    /// Returns the reason if the failure was caused by a disk of this node or of a peer, and an empty result
    /// otherwise.
    public static Optional<String> reason(@Nullable Throwable failure) {
        Optional<String> reason = Optional.empty();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof WriteRefused) {
                return Optional.of(message);
            }
            // Peers that run release 1.0.0 report only a full disk, and only as part of the error text.
            int from = message.indexOf(Errno.NO_SPACE.text());
            reason = from < 0 ? reason : Optional.of(message.substring(from));
        }
        return reason;
    }
}
