package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.node.Node;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Sends the current contents of many small files in one response, in the format that docs/openapi.yaml describes.
/// The request has its turn in the admission control only while it reads, so that a slow client delays nobody.
final class BatchResponse {
    private static final int PART_BYTES = 32 << 10;
    private static final int BYTES_PER_FILE = 192;

    private BatchResponse() {}

    /// @param expected the digest of the contents that the client expects. Only a response with all of these may
    ///     be cached
    static void send(Node node, String list, Digest expected, ApiCall call) throws IOException, InterruptedException {
        List<EntryId> ids = parse(list);
        call.load().reserve(AdmissionControl.DOWNLOAD_BYTES + (long) BYTES_PER_FILE * ids.size());
        Map<EntryId, Content.File> files = node.read(view -> readable(view, ids, call));
        boolean isExpected = files.size() == ids.size()
                && Digest.ofAll(files.values().stream()).equals(expected)
                && areIntact(node, files, call);
        call.response().setHeader("Cache-Control", isExpected ? TreeResources.IMMUTABLE : "no-store");
        call.response().setHeader("Vary", "Authorization");
        if (!call.beginStream("application/octet-stream")) {
            return;
        }
        ByteBuffer part = ByteBuffer.allocate(PART_BYTES);
        for (EntryId id : ids) {
            Content.File file = files.get(id);
            try (OpenContent content =
                    file == null ? null : node.queries().archives().openLocal(id, file)) {
                if (content == null && isExpected) {
                    throw new IOException("a file of the batch has changed after its check");
                }
                sendIfFull(part, call);
                part.putLong(content == null ? -1 : content.sizeBytes());
                for (long at = 0; content != null && at < content.sizeBytes(); ) {
                    sendIfFull(part, call);
                    at += read(content, at, part, isExpected);
                }
            }
        }
        send(part, call);
    }

    /// Verifies the files before the headers are sent, because a cache would keep any gap indefinitely. If a file
    /// changes after this check, the response is aborted, which a cache notices.
    private static boolean areIntact(Node node, Map<EntryId, Content.File> files, ApiCall call)
            throws IOException, InterruptedException {
        long bytesInTurn = 0;
        for (Map.Entry<EntryId, Content.File> file : files.entrySet()) {
            try (OpenContent content = node.queries().archives().openLocal(file.getKey(), file.getValue())) {
                if (content == null || !content.digest().equals(file.getValue().digest())) {
                    return false;
                }
            } catch (IOException unreadable) {
                return false;
            }
            bytesInTurn += file.getValue().sizeBytes();
            if (bytesInTurn >= Limits.BATCH_FILE_BYTES_MAX) {
                bytesInTurn = 0;
                call.load().endTurn();
                call.load().resumeTurn();
            }
        }
        return true;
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

    /// Returns the number of bytes read. If the file has changed or is unreadable, they are zeros, so that the
    /// other files still arrive. The client finds the wrong digest, and requests the file alone.
    ///
    /// @param isCacheable whether to throw instead, because the response must not have a gap
    private static int read(OpenContent content, long offset, ByteBuffer part, boolean isCacheable) throws IOException {
        int length = (int) Math.min(part.remaining(), content.sizeBytes() - offset);
        try {
            content.read(part.slice(part.position(), length), offset);
            part.position(part.position() + length);
        } catch (IOException unreadable) {
            if (isCacheable) {
                throw unreadable;
            }
            part.put(new byte[length]);
        }
        return length;
    }

    private static void sendIfFull(ByteBuffer part, ApiCall call) throws IOException, InterruptedException {
        if (part.remaining() < Long.BYTES) {
            send(part, call);
            call.load().resumeTurn();
        }
    }

    private static void send(ByteBuffer part, ApiCall call) throws IOException {
        call.load().endTurn();
        call.response().getOutputStream().write(part.array(), part.arrayOffset(), part.position());
        part.clear();
    }
}
