package dev.lockstep.history.verify;

import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Reads the old versions that this node keeps.
public interface OldContentCheck {
    /// The next contents, in the order of their digests.
    ///
    /// @param after the last one that the caller has read; null for the first ones
    List<Digest> list(@Nullable Digest after, int limit) throws IOException;

    /// The number of contents that [#list] would return without a limit.
    long count(@Nullable Digest after) throws IOException;

    /// Reads a content from the disk. A damaged one is removed, and copied again from another node.
    ///
    /// @param pace receives the number of bytes after each read
    /// @return whether it is undamaged or gone
    boolean verify(Digest digest, LongConsumer pace) throws IOException;
}
