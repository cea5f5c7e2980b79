package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.history.query.FileRevision;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.history.query.ReadResult;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Handles the requests with which a client copies a directory tree: the list of all its entries (`/v1/entries`),
/// and the content of a file by path and digest (`/v1/contents`).
final class TreeResources {
    static final String IMMUTABLE = "max-age=31536000, immutable";

    private static final int PAST_TREE_BYTES = 2 << 20;
    private static final int PART_BYTES = 64 << 10;

    /// A file is verified before it is sent. From this size on, that work is subject to admission control.
    private static final int LARGE_BYTES = 1 << 20;

    private final Node node;
    private final ServedMirrors mirrors;

    TreeResources(Node node, ServedMirrors mirrors) {
        this.node = node;
        this.mirrors = mirrors;
    }

    /// Sends a content. Its URL always has the same bytes, so the response may be cached indefinitely.
    void content(ApiCall call) throws IOException, InterruptedException {
        Digest digest = Digest.parse(call.parameter("digest")
                .filter(text -> text.matches("[0-9a-f]{66}"))
                .orElseThrow(() ->
                        new IllegalArgumentException("the parameter 'digest' must be a digest from /v1/entries")));
        if (call.parameter("check").isPresent()) {
            // A cache only asks whether the credential is valid for the path, which the Authorizer has decided.
            call.response().setStatus(HttpServletResponse.SC_NO_CONTENT);
            return;
        }
        OptionalLong at = PointInTimeParameter.at(call, node.queries().changes());
        if (!ChangeResources.beginRead(node, call, at.orElse(0))) {
            return;
        }
        mirrors.setBehind(call, true);
        call.load().awaitTurn();
        Optional<String> ids = call.parameter("ids");
        if (ids.isPresent()) {
            BatchResponse.send(node, ids.get(), digest, call);
            return;
        }
        ReadResult.Found<FileRevision> found =
                HistoryResources.found(node.queries().history().find(call.path(), digest, at), call);
        if (found == null) {
            return;
        }
        try (FileRevision file = found.value()) {
            if (file.sizeBytes() < LARGE_BYTES) {
                call.load().endTurn();
            } else {
                call.load().awaitFileTurn();
            }
            call.response().setHeader("Cache-Control", IMMUTABLE);
            call.response().setHeader("Vary", "Authorization");
            FileResponse.send(file, call);
        }
    }

    /// Streams the entries as one JSON object per line. A directory is sent before the entries that it contains.
    void entries(ApiCall call) throws IOException, InterruptedException {
        OptionalLong at = PointInTimeParameter.at(call, node.queries().changes());
        if (!ChangeResources.beginRead(node, call, at.orElse(0))) {
            return;
        }
        mirrors.setBehind(call, true);
        call.load().awaitTurn();
        call.load().reserve(at.isPresent() ? PAST_TREE_BYTES : AdmissionControl.STREAM_BYTES);
        Function<Catalog.View, ReadResult<RelativePath>> writer = view -> {
            try {
                return write(view, at.orElse(view.appliedIndex()), call);
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                throw new UncheckedIOException(new InterruptedIOException("the node is shutting down"));
            }
        };
        try {
            ReadResult<RelativePath> result =
                    at.isPresent() ? node.queries().history().exactlyAt(at.getAsLong(), writer) : node.read(writer);
            if (!(result instanceof ReadResult.Found<RelativePath>)) {
                var _ = HistoryResources.found(result, call);
            }
        } catch (UncheckedIOException failed) {
            throw Objects.requireNonNull(failed.getCause());
        }
    }

    private ReadResult<RelativePath> write(Catalog.View view, long index, ApiCall call)
            throws IOException, InterruptedException {
        RelativePath top = call.path();
        Optional<Entry> found = view.find(top);
        if (found.isEmpty() && !top.isRoot()) {
            return new ReadResult.Missing<>(top + " does not exist");
        }
        call.response().setHeader(ApiCall.INDEX, Long.toString(index));
        ChangeResources.setModeHeader(node, call);
        if (call.beginStream("application/x-ndjson")) {
            ByteArrayOutputStream part = new ByteArrayOutputStream();
            if (found.isPresent()) {
                add(shown(found.get(), top, call), part, call);
            }
            writeBelow(view, new Directory(found.map(Entry::id).orElse(EntryId.ROOT), top), part, call);
            if (call.isSet("end")) {
                // Behind a proxy that speaks HTTP/1.0, only this line distinguishes a whole list from a truncated one.
                add(Map.of("end", true), part, call);
            }
            send(part, call);
        }
        return new ReadResult.Found<>(index, top);
    }

    private record Directory(EntryId id, RelativePath path) {}

    private static void writeBelow(Catalog.View view, Directory top, ByteArrayOutputStream part, ApiCall call)
            throws IOException, InterruptedException {
        Deque<Directory> left = new ArrayDeque<>(List.of(top));
        while (!left.isEmpty()) {
            Directory directory = left.pop();
            Cursor<Entry> children = new Cursor<>(
                    (last, limit) -> view.children(directory.id(), last == null ? null : last.name(), limit));
            while (children.hasNext() && call.clearance().mayList(directory.path())) {
                Entry entry = children.next();
                RelativePath path = directory.path().child(entry.name());
                add(shown(entry, path, call), part, call);
                if (entry.content().isDirectory()) {
                    left.push(new Directory(entry.id(), path));
                }
            }
        }
    }

    /// Adds a line to the response. A request has its turn only while it builds a part of the response, so that a
    /// slow client does not delay other clients.
    private static void add(Object line, ByteArrayOutputStream part, ApiCall call)
            throws IOException, InterruptedException {
        part.writeBytes(call.serialize(line));
        part.write('\n');
        if (part.size() >= PART_BYTES) {
            send(part, call);
            call.load().resumeTurn();
        }
    }

    private static void send(ByteArrayOutputStream part, ApiCall call) throws IOException {
        call.load().endTurn();
        part.writeTo(call.response().getOutputStream());
        part.reset();
    }

    private static Map<String, @Nullable Object> shown(Entry entry, RelativePath path, ApiCall call) {
        Map<String, @Nullable Object> shown = new LinkedHashMap<>();
        shown.put("path", path.toString());
        shown.put("type", FolderHistory.type(entry.content()));
        if (entry.content() instanceof Content.File file) {
            shown.put("size", file.sizeBytes());
            shown.put(
                    "digest",
                    call.clearance().mayRead(path, entry) ? file.digest().toString() : null);
        } else if (entry.content() instanceof Content.Symlink(Bytes target)) {
            shown.put("target", Escaped.of(target));
        }
        shown.put("mode", FolderHistory.mode(entry.attributes()));
        shown.put("modified", FolderHistory.modified(entry.attributes()));
        shown.put("owner", entry.attributes().owner());
        shown.put("group", entry.attributes().group());
        shown.put("revision", entry.revision().toString());
        shown.put("id", entry.id().value());
        shown.put("changed", entry.changed().toString());
        return shown;
    }
}
