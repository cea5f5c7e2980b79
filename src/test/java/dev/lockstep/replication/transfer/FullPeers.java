package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Fake peers whose disks are full. They refuse the offered contents when the test calls [#answer].
public final class FullPeers implements PeerContents {
    private CompletableFuture<Void> asked = new CompletableFuture<>();

    /// Refuses all contents that were offered so far.
    public void answer() {
        CompletableFuture<Void> before = asked;
        asked = new CompletableFuture<>();
        before.completeExceptionally(new NoMajority(1, 3, List.of("node2 has no room")));
    }

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return asked;
    }

    @Override
    public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
        throw new AssertionError("this test must not fetch any content");
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
            List<Content.File> contents, Map<Digest, EntryId> entries) {
        throw new AssertionError("this test must not fetch any content");
    }
}
