package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.history.query.Archives;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.node.Node;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Sends the current contents of many small files in one response, in the format that docs/openapi.yaml describes.
/// The request has its turn in the admission control only while it reads, so that a slow client delays nobody.
final class BatchResponse {
    private static final int PART_BYTES = 32 << 10;
    private static final int BYTES_PER_FILE = 192;

    private final ApiCall call;
    private final ByteBuffer part = ByteBuffer.allocate(PART_BYTES);
    private final MessageDigest digester = Digest.digester();

    private BatchResponse(ApiCall call) {
        this.call = call;
    }

    /// A cache would keep a gap indefinitely. A response is therefore cacheable only if all files are on this node.
    /// If one of them turns out to be wrong, the response is aborted after its last file, which a cache notices.
    ///
    /// @param expected the digest of the contents that the client expects
    static void send(Node node, String list, Digest expected, ApiCall call) throws IOException, InterruptedException {
        List<EntryId> ids = parse(list);
        call.load().reserve(AdmissionControl.DOWNLOAD_BYTES + (long) BYTES_PER_FILE * ids.size());
        Map<EntryId, Content.File> files = node.read(view -> readable(view, ids, call));
        Archives archives = node.queries().archives();
        boolean isCacheable = files.size() == ids.size()
                && Digest.ofAll(files.values().stream()).equals(expected)
                && archives.areLocal(files);
        call.response().setHeader("Cache-Control", isCacheable ? TreeResources.IMMUTABLE : "no-store");
        call.response().setHeader("Vary", "Authorization");
        if (!call.beginStream("application/octet-stream")) {
            return;
        }
        BatchResponse response = new BatchResponse(call);
        boolean areAllRight = true;
        for (EntryId id : ids) {
            Content.File file = files.get(id);
            try (OpenContent content = file == null ? null : archives.openLocal(id, file)) {
                Digest sent = response.add(content);
                areAllRight &= file != null && file.digest().equals(sent);
            }
        }
        response.sendPart();
        if (isCacheable && !areAllRight) {
            call.response().flushBuffer();
            throw new IOException("a file of the batch has changed or is damaged");
        }
    }

    private static List<EntryId> parse(String list) {
        List<String> ids = List.of(list.split(",", -1));
        if (ids.size() > Limits.BATCH_FILES_MAX || !ids.stream().allMatch(ApiCall::isNumber)) {
            throw new IllegalArgumentException("the parameter 'ids' must list at most " + Limits.BATCH_FILES_MAX
                    + " ids from /v1/entries, separated by commas");
        }
        return ids.stream().map(id -> new EntryId(Long.parseLong(id))).toList();
    }

    /// Selects the small files that are below the requested directory now. Knowing an id gives no access to other
    /// files.
    private static Map<EntryId, Content.File> readable(Catalog.View view, List<EntryId> ids, ApiCall call) {
        RelativePath top = call.path();
        Map<EntryId, Optional<RelativePath>> directories = new HashMap<>();
        Map<EntryId, Content.File> files = new LinkedHashMap<>();
        for (EntryId id : ids) {
            Entry entry = view.entry(id);
            if (entry != null
                    && entry.content() instanceof Content.File file
                    && file.sizeBytes() <= Limits.BATCH_FILE_BYTES_MAX) {
                directories
                        .computeIfAbsent(entry.parent(), parent -> Optional.ofNullable(view.path(parent)))
                        .filter(directory -> directory.startsWith(top)
                                && call.clearance().mayRead(directory.child(entry.name()), entry))
                        .ifPresent(_ -> files.put(id, file));
            }
        }
        return files;
    }

    /// Adds one file to the response, and returns the digest of the added bytes.
    ///
    /// @param content null for a missing file, which has no digest
    private @Nullable Digest add(@Nullable OpenContent content) throws IOException, InterruptedException {
        sendIfFull();
        part.putLong(content == null ? -1 : content.sizeBytes());
        for (long at = 0; content != null && at < content.sizeBytes(); ) {
            sendIfFull();
            at += read(content, at);
        }
        return content == null ? null : Digest.finish(digester);
    }

    /// Returns the number of bytes read. If the file has changed or is unreadable, they are zeros, so that the
    /// other files still arrive. The client finds the wrong digest, and requests the file alone.
    private int read(OpenContent content, long offset) {
        int start = part.position();
        int length = (int) Math.min(part.remaining(), content.sizeBytes() - offset);
        try {
            content.read(part.slice(start, length), offset);
            part.position(start + length);
        } catch (IOException unreadable) {
            part.put(new byte[length]);
        }
        digester.update(part.array(), start, length);
        return length;
    }

    private void sendIfFull() throws IOException, InterruptedException {
        if (part.remaining() < Long.BYTES) {
            sendPart();
            call.load().resumeTurn();
        }
    }

    private void sendPart() throws IOException {
        call.load().endTurn();
        call.response().getOutputStream().write(part.array(), 0, part.position());
        part.clear();
    }
}
