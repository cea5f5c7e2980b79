package dev.lockstep.disk.content.space;

import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Thrown if a node cannot write file data to its own disk. The message is shown in `lockstep status`, because an
/// administrator has to fix the cause. Until then, neither retrying nor fetching from another peer helps.
public sealed class WriteRefused extends IOException permits InsufficientSpace {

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

    /// Extracts the reason from a failure that was caused by a disk error on this node or on a peer. Returns an
    /// empty result for any other failure.
    public static Optional<String> reason(@Nullable Throwable failure) {
        Optional<String> reason = Optional.empty();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof WriteRefused) {
                return Optional.of(message);
            }
            // A peer that runs release 1.0.0 reports only one kind of disk error, a full disk, and only as
            // part of the error text. Search the text for it.
            int from = message.indexOf(Errno.NO_SPACE.text());
            reason = from < 0 ? reason : Optional.of(message.substring(from));
        }
        return reason;
    }
}
