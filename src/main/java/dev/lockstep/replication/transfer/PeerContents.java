package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Sends contents to peers and fetches contents from them. No call blocks.
public interface PeerContents {
    int TOGETHER_MAX = 256;
    int TOGETHER_BYTES_MAX = 1 << 20;

    /// Makes a content of this node durable on a majority of voters. This node counts only with a private copy,
    /// which it makes if the other reachable voters are no majority.
    ///
    /// @return completes once a majority holds the content; fails if no majority can be reached now
    CompletableFuture<Void> makeDurable(Content.File content);

    /// Fetches a content from any peer that holds it.
    ///
    /// @param path where the content will be placed, if known: chunks that the file at this path already contains
    ///     are not fetched
    /// @return completes once the whole content is staged, verified and durable
    CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path);

    /// Fetches small contents in one call per peer.
    ///
    /// @param contents at most [#TOGETHER_MAX], with at most [#TOGETHER_BYTES_MAX] in total
    /// @return completes with the verified contents that the peers could send
    CompletableFuture<Map<Digest, Bytes>> fetchTogether(List<Content.File> contents);

    /// Of the line that [#makeDurable] needs.
    default LineSpeed sendingSpeed() {
        return LineSpeed.NEAR;
    }

    /// Of the line over which contents are late.
    default LineSpeed fetchingSpeed() {
        return LineSpeed.NEAR;
    }
}
