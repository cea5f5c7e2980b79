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

/// Opens the many file contents that a peer asks for in one request. A peer that is catching up usually asks for
/// files in the order of their entry ids. After one lookup by digest, this class therefore prefetches the folder
/// index records for the next ids. In a large index, prefetching is several times faster than one lookup per
/// file. Not thread-safe.
public final class NeighbouringFiles {
    private static final int READ_AHEAD = 64;
    /// Prefetching continues only while it saves this many lookups each time. It is useless if the requested
    /// files do not have consecutive entry ids.
    private static final int HITS_MIN = 16;

    private final ContentStore store;
    private final FolderIndex index;
    private final Map<Digest, IndexRecord> ahead = new HashMap<>();
    private int reads;
    private int hits;

    NeighbouringFiles(ContentStore store, FolderIndex index) {
        this.store = store;
        this.index = index;
    }

    /// Opens a file content like [ContentStore#open], but first searches the prefetched index records.
    public @Nullable OpenContent open(Digest digest) throws IOException {
        if (!ahead.containsKey(digest) && hits >= HITS_MIN * reads) {
            reads++;
            index.byContent(digest, 1).forEach(record -> readAhead(record.id()));
        }
        IndexRecord record = ahead.get(digest);
        hits += record == null ? 0 : 1;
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
