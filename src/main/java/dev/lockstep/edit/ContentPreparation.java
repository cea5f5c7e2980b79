package dev.lockstep.edit;

import dev.lockstep.catalog.HistoryRecord;
import dev.lockstep.catalog.NameHistory;
import dev.lockstep.content.OpenContent;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Content;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import dev.lockstep.query.FolderHistory;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.transfer.ContentSearch;
import dev.lockstep.transfer.Holders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;

/// Prepares old contents for a proposal. Any thread; blocks.
public record ContentPreparation(ContentSearch search, Edits edits) {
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
                    if (file.sizeBytes() <= FolderReplica.INLINE_BYTES_MAX) {
                        return new Prepared.Ready(Optional.of(all(content)));
                    }
                }
            }
        }
        return edits.replicate(file, path, deadline) ? Prepared.nothing() : new Prepared.NotInTime();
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
