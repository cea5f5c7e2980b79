package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.NameHistory;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Makes the content of a current or old file version available, so that a new proposal can reuse the content.
/// Thread-safe; the methods block.
public final class ContentPreparation {
    private static final Duration GROUP_PATIENCE = Duration.ofSeconds(2);

    private final ContentSearch search;
    private final Edits edits;

    ContentPreparation(ContentSearch search, Edits edits) {
        this.search = search;
        this.edits = edits;
    }

    /// @param path the path that users see in the progress of the transfer
    public Prepared prepare(Content.File file, RelativePath path, long deadline)
            throws IOException, InterruptedException {
        // The search below would download a large content only to discard it. It is left for reverted changes, and
        // for explaining a failure.
        if (file.sizeBytes() > Limits.INLINE_BYTES_MAX && edits.replicate(file, path, deadline)) {
            return Prepared.nothing();
        }
        ContentSearch wider = search.including(undoers(file, path));
        wider.adopt(file);
        switch (wider.open(file)) {
            case ContentSearch.Found.Nowhere(Holders holders) -> {
                return new Prepared.Nowhere(FolderHistory.unavailable(path.toString(), file, holders));
            }
            case ContentSearch.Found.Open(OpenContent content) -> {
                try (content) {
                    if (file.sizeBytes() <= Limits.INLINE_BYTES_MAX) {
                        return new Prepared.Ready(Optional.of(content.first(content.sizeBytes())));
                    }
                }
            }
        }
        return edits.replicate(file, path, deadline) ? Prepared.nothing() : new Prepared.NotInTime();
    }

    /// Reads small file contents from the history, and fetches the others with many contents per request. Batching
    /// matters when a deleted directory is restored, because the node on which the files were deleted has none of
    /// their contents.
    ///
    /// @return the contents that were found, keyed by digest. The caller has to use [#prepare] for all other files
    public Map<Digest, Bytes> fetchSmall(List<Content.File> files) throws IOException, InterruptedException {
        Map<Digest, Bytes> found = new HashMap<>();
        Deque<Content.File> lacking = new ArrayDeque<>();
        try (var _ = edits.store().stay()) {
            for (Content.File file : files) {
                if (file.sizeBytes() <= Limits.INLINE_BYTES_MAX) {
                    edits.store()
                            .readOld(file)
                            .ifPresentOrElse(bytes -> found.put(file.digest(), bytes), () -> lacking.add(file));
                }
            }
        }
        while (!lacking.isEmpty()) {
            Futures.tryAwait(search.transfer().fetchTogether(PeerContents.takeGroup(lacking), Map.of()), GROUP_PATIENCE)
                    .ifPresentOrElse(found::putAll, lacking::clear);
        }
        return found;
    }

    /// Returns the nodes on which this file content was written locally at this path and then reverted. This
    /// method avoids [NameHistory], which reads the whole journal, because a rewind calls the method for every
    /// file.
    private Set<NodeId> undoers(Content.File file, RelativePath path) {
        return FolderHistory.undoers(edits.read(view -> view.history(path, NameHistory.RECORDS_MAX)).stream()
                .filter(line -> line.state().map(HistoryRecord.State::content).equals(Optional.of(file))));
    }
}
