package dev.lockstep.disk.content.space;

import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A node's own disk does not take a content. Another source or another attempt does not help until a person has
/// removed the cause, so the message is shown in the status.
public sealed class WriteRefused extends IOException permits LackOfRoom {
    private static final long serialVersionUID = 1;

    /// @param reason completes the words "the node has"
    public WriteRefused(String reason) {
        super(reason);
    }

    static WriteRefused by(FolderException error) {
        WriteRefused refused =
                new WriteRefused((error.errno() == Errno.NO_SPACE ? "" : "a write error: ") + error.reason());
        refused.initCause(error);
        return refused;
    }

    /// The reason, if a disk of this node or of a peer has caused a failure.
    public static Optional<String> reason(@Nullable Throwable failure) {
        Optional<String> reason = Optional.empty();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof WriteRefused) {
                return Optional.of(message);
            }
            // Peers of release 1.0.0 report only a full disk, in the text of an error.
            int from = message.indexOf(Errno.NO_SPACE.text());
            reason = from < 0 ? reason : Optional.of(message.substring(from));
        }
        return reason;
    }
}
