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
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Prepares old contents for a proposal. Any thread; blocks.
public record ContentPreparation(ContentSearch search, Edits edits) {
    private static final Duration GROUP_PATIENCE = Duration.ofSeconds(2);
    /// @param path shown to users with the progress of the transfer
    public Prepared prepare(Content.File file, RelativePath path, long deadline)
            throws IOException, InterruptedException {
        ContentSearch wider = search.including(undoers(file, path));
        wider.adopt(file);
        switch (wider.open(file)) {
            case ContentSearch.Found.Nowhere(Holders holders) -> {
                return new Prepared.Nowhere(FolderHistory.unavailable(path.toString(), file, holders));
            }
            case ContentSearch.Found.Open(OpenContent content) -> {
                try (content) {
                    if (file.sizeBytes() <= Limits.INLINE_BYTES_MAX) {
                        return new Prepared.Ready(Optional.of(all(content)));
                    }
                }
            }
        }
        return edits.replicate(file, path, deadline) ? Prepared.nothing() : new Prepared.NotInTime();
    }

    /// Fetches the small contents that this node lacks, many in each call. The node on which a directory was deleted
    /// lacks all of its files.
    ///
    /// @return those that have arrived, by their digest; the others need [#prepare]
    public Map<Digest, Bytes> fetchSmall(List<Content.File> files) throws IOException, InterruptedException {
        Map<Digest, Bytes> found = new HashMap<>();
        List<Content.File> group = new ArrayList<>();
        long bytes = 0;
        for (Content.File file : files) {
            if (file.sizeBytes() > Limits.INLINE_BYTES_MAX || edits.store().isOnDisk(file.digest())) {
                continue;
            }
            if (group.size() == PeerContents.TOGETHER_MAX
                    || bytes + file.sizeBytes() > PeerContents.TOGETHER_BYTES_MAX) {
                if (!fetch(group, found)) {
                    return found;
                }
                group = new ArrayList<>();
                bytes = 0;
            }
            group.add(file);
            bytes += file.sizeBytes();
        }
        boolean _ = group.isEmpty() || fetch(group, found);
        return found;
    }

    /// @return false if the servers are slow to answer
    private boolean fetch(List<Content.File> group, Map<Digest, Bytes> found) throws InterruptedException {
        Optional<Map<Digest, Bytes>> answer = Futures.tryAwait(edits.transfer().fetchTogether(group), GROUP_PATIENCE);
        answer.ifPresent(found::putAll);
        return answer.isPresent();
    }

    /// Asked for each file of a rewind, so it must not read the journal as [NameHistory] does.
    private Set<NodeId> undoers(Content.File file, RelativePath path) {
        return FolderHistory.undoers(edits.read(view -> view.history(path, NameHistory.RECORDS_MAX)).stream()
                .filter(line -> line.state().map(HistoryRecord.State::content).equals(Optional.of(file))));
    }

    private static Bytes all(OpenContent content) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) content.sizeBytes());
        content.read(bytes, 0);
        return Bytes.wrap(bytes.array());
    }
}
