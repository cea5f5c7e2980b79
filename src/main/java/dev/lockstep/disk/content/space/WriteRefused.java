package dev.lockstep.disk.content.space;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Thrown if a node cannot write file data to its own disk. The message is shown in `lockstep status`, because an
/// administrator has to fix the cause. Until then, neither retrying nor fetching from another peer helps.
public sealed class WriteRefused extends CodedException permits InsufficientSpace {
    /// @param reason a phrase that completes the sentence "the node has ...", such as "no space left"
    public WriteRefused(ErrorCode code, String reason) {
        super(code, reason, reason);
    }

    static WriteRefused by(FolderException error) {
        WriteRefused refused = new WriteRefused(
                error.code(), (error.errno() == Errno.NO_SPACE ? "" : "a write error: ") + error.reason());
        refused.initCause(error);
        return refused;
    }

    /// Extracts the reason from a failure that was caused by a disk error on this node or on a peer. Returns an
    /// empty result for any other failure.
    public static Optional<String> reason(@Nullable Throwable failure) {
        return Causes.find(failure, CodedException.class)
                .filter(cause -> cause instanceof WriteRefused || cause.code() == ErrorCode.NO_SPACE)
                .map(CodedException::detail);
    }
}
