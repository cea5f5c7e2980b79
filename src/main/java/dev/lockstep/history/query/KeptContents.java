package dev.lockstep.history.query;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.replication.transfer.ContentSearch;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// Determines which old file contents are still stored on this node or on a reachable server. Each call blocks
/// until the servers have answered.
public final class KeptContents implements Function<List<Digest>, Set<Digest>> {
    private final ContentStore store;
    private final ContentSearch search;

    public KeptContents(ContentStore store, ContentSearch search) {
        this.store = store;
        this.search = search;
    }

    @Override
    public Set<Digest> apply(List<Digest> contents) {
        Set<Digest> kept = new HashSet<>();
        try (var _ = store.stay()) {
            contents.stream()
                    .filter(content -> Io.orElse(() -> store.isStored(content), false))
                    .forEach(kept::add);
        }
        List<Digest> others =
                contents.stream().filter(content -> !kept.contains(content)).toList();
        kept.addAll(search.holders(others, false).byContent().keySet());
        return kept;
    }
}
