package dev.lockstep.verify;

import dev.lockstep.model.Digest;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/// Reads the old versions that this node keeps.
public interface OldContentCheck {
    List<Digest> list() throws IOException;

    /// Reads a content from the disk. A damaged one is removed, and copied again from another node.
    ///
    /// @param pace receives the number of bytes after each read
    /// @return whether it is undamaged or gone
    boolean verify(Digest digest, LongConsumer pace) throws IOException;
}
