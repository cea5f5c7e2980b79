package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Opens the contents of one request. A node that catches up asks for them in the order of their entries, so after one
/// search by digest the next ones are read ahead from the folder index. In a large index that is several times faster
/// than a search for each. For one thread.
public final class NeighbouringFiles {
    private static final int READ_AHEAD = 320;
    /// The contents of some requests are not neighbours.
    private static final int READS_MAX = 3;

    private final ContentStore store;
    private final FolderIndex index;
    private final Map<Digest, IndexRecord> ahead = new HashMap<>();
    private int reads;

    NeighbouringFiles(ContentStore store, FolderIndex index) {
        this.store = store;
        this.index = index;
    }

    /// Like [ContentStore#open].
    public @Nullable OpenContent open(Digest digest) throws IOException {
        if (!ahead.containsKey(digest) && reads < READS_MAX) {
            reads++;
            index.byContent(digest, 1).forEach(record -> readAhead(record.id()));
        }
        IndexRecord record = ahead.get(digest);
        OpenContent open = record == null ? null : store.inFolder().openHeld(record);
        return open == null ? store.open(digest, ContentCheck.STORED_FILES) : open;
    }

    private void readAhead(EntryId first) {
        List<EntryId> ids = LongStream.range(first.value(), first.value() + READ_AHEAD)
                .mapToObj(EntryId::new)
                .toList();
        for (IndexRecord record : index.mains(ids).values()) {
            if (record.content() instanceof Content.File file) {
                ahead.put(file.digest(), record);
            }
        }
    }
}
