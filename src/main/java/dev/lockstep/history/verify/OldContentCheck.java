package dev.lockstep.history.verify;

import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Lists and verifies the old file contents that this node stores.
public interface OldContentCheck {
    /// Returns the next page of old file contents, sorted by digest.
    ///
    /// @param after the last digest of the previous page; null for the first page
    List<Digest> list(@Nullable Digest after, int limit) throws IOException;

    /// Returns the number of file contents that [#list] would return without a limit.
    long count(@Nullable Digest after) throws IOException;

    /// Reads a file content from the disk and verifies it. A damaged content is removed, and is later copied
    /// again from another node.
    ///
    /// @param pace receives the number of bytes after each read
    /// @return false if the content was damaged; true if it is intact or does not exist
    boolean verify(Digest digest, LongConsumer pace) throws IOException;
}
