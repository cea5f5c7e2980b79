package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.Changes.Answer;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.node.ChangeFilter;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Handles the requests for the change feed of the folder (`/v1/changes`) and for the list of all its current
/// entries (`/v1/entries`).
final class ChangeResources {
    private static final int LIMIT = 1_000;
    static final int LIMIT_MAX = 10_000;
    /// The longest time that a request may wait for changes. This limit is shorter than the idle timeout of a
    /// connection.
    static final int WAIT_SECONDS_MAX = 50;

    private final Node node;
    private final Changes changes;

    ChangeResources(Node node) {
        this.node = node;
        this.changes = node.queries().changes();
    }

    // --- changes ---

    void changes(ApiCall call) throws IOException, InterruptedException {
        ChangeFilter filter = new ChangeFilter(call.path(), call.parameters("only"));
        String since = call.request().getParameter("since");
        if (call.request().getParameter("last") != null) {
            int count = (int) call.number("last", 0, 1, LIMIT_MAX);
            call.load().awaitTurn();
            Answer.ChangeBatch latest = changes.latest(0, Long.MAX_VALUE, count, filter);
            call.json(new Responses.ChangePage(latest.index(), shown(call, latest.changes())));
            return;
        }
        if (since == null) {
            Changes.Known known = changes.known();
            call.json(new Responses.KnownRange(known.last(), known.first()));
            return;
        }
        OptionalLong index = PointInTimeParameter.logIndex(changes, "since", since);
        if (index.isEmpty()) {
            unknown(changes.known().first(), call);
            return;
        }
        switch (after(call, index.getAsLong(), filter)) {
            case Answer.ChangeBatch(long last, List<Changes.AgreedChange> found) ->
                call.json(new Responses.ChangePage(last, shown(call, found)));
            case Answer.Unknown(long first) -> unknown(first, call);
            case Answer.NoQuorum() ->
                call.error(
                        HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                        "this node has not reached the requested log index, and cannot contact a majority of the"
                                + " nodes");
        }
    }

    /// Waits until there are changes after `index` (a long poll), and returns them.
    ///
    /// To save memory, the first query is limited to [#LIMIT] changes. If the client asked for more, this method
    /// then repeats the query with the client's limit, once admission control allows a large response.
    private Answer after(ApiCall call, long index, ChangeFilter filter) throws IOException, InterruptedException {
        boolean isAgreed = call.isSet("agreed");
        int limit = (int) call.number("limit", LIMIT, 1, LIMIT_MAX);
        Duration patience = Duration.ofSeconds(call.number("wait", 0, 0, WAIT_SECONDS_MAX));
        Answer first = changes.after(new Changes.Question(index, filter, isAgreed, Math.min(limit, LIMIT), patience));
        if (limit <= LIMIT
                || !(first instanceof Answer.ChangeBatch found)
                || found.changes().isEmpty()) {
            return first;
        }
        call.load().awaitTurn();
        return changes.after(new Changes.Question(index, filter, isAgreed, limit, Duration.ZERO));
    }

    private record Unknown(String error, long first) {}

    private void unknown(long first, ApiCall call) throws IOException {
        call.json(
                HttpServletResponse.SC_GONE,
                new Unknown(
                        "the requested changes are not available (the change feed starts at log index " + first
                                + "); request /v1/entries, and continue from the log index in that response's"
                                + " Lockstep-Index header",
                        first));
    }

    /// Converts changes for the response, and omits the paths that the caller may not see.
    static List<Responses.ChangeLine> shown(ApiCall call, List<Changes.AgreedChange> found) {
        return found.stream()
                .flatMap(change -> shown(call.clearance(), change).stream())
                .toList();
    }

    private static Optional<Responses.ChangeLine> shown(Clearance sender, Changes.AgreedChange change) {
        JournalLine line = change.line();
        String what = name(line.what());
        @Nullable RelativePath path = line.path();
        @Nullable RelativePath from = line.from().orElse(null);
        Entry entry = line.entry();
        path = sender.maySee(path, line.logIndex(), Optional.of(entry.id())) ? path : null;
        boolean isLeft = from != null && sender.maySee(from, line.logIndex(), Optional.of(entry.id()));
        if (path == null && !isLeft) {
            return Optional.empty();
        }
        if (from != null && (path == null || !isLeft)) {
            // The caller is permitted to see only one of the two paths of this move. Report a deletion if
            // only the old path is visible, and a creation if only the new path is visible.
            what = path == null ? "deleted" : "created";
            path = path == null ? from : path;
            from = null;
        }
        boolean isReadable = sender.mayRead(line.path(), entry);
        return Optional.of(new Responses.ChangeLine(
                line.logIndex(),
                what,
                Objects.requireNonNull(path).toString(),
                from == null ? null : from.toString(),
                type(entry.content()),
                entry.content() instanceof Content.File file ? file.sizeBytes() : null,
                entry.content() instanceof Content.File file && isReadable
                        ? file.digest().toString()
                        : null,
                mode(entry.attributes()),
                entry.revision().toString(),
                line.by().node().value(),
                line.who().orElse(null),
                line.by().clockMillis() == 0
                        ? null
                        : Instant.ofEpochMilli(line.by().clockMillis()).toString(),
                change.isPlaced()));
    }

    static String name(JournalLine.What what) {
        return what.name().toLowerCase(Locale.ROOT);
    }

    private static String type(Content content) {
        return switch (content) {
            case Content.File _ -> "file";
            case Content.Directory() -> "directory";
            case Content.Symlink _ -> "symlink";
        };
    }

    private static String mode(Attributes attributes) {
        return String.format(Locale.ROOT, "%04o", attributes.mode());
    }

    // --- entries ---

    /// Streams the entries as one JSON object per line. A directory is sent before the entries that it contains.
    void entries(ApiCall call) throws IOException {
        RelativePath top = call.path();
        call.load().reserve(AdmissionControl.STREAM_BYTES);
        try {
            node.read(view -> {
                try {
                    write(view, top, call);
                } catch (IOException failed) {
                    throw new UncheckedIOException(failed);
                }
                return true;
            });
        } catch (UncheckedIOException failed) {
            throw Objects.requireNonNull(failed.getCause());
        }
    }

    private static void write(Catalog.View view, RelativePath top, ApiCall call) throws IOException {
        Optional<Entry> found = view.find(top);
        if (found.isEmpty() && !top.isRoot()) {
            call.error(HttpServletResponse.SC_NOT_FOUND, top + " does not exist");
            return;
        }
        call.response().setHeader(ApiCall.INDEX, Long.toString(view.appliedIndex()));
        if (!call.beginStream("application/x-ndjson")) {
            return;
        }
        record Directory(EntryId id, RelativePath path) {}
        Deque<Directory> left = new ArrayDeque<>();
        if (found.isPresent()) {
            write(found.get(), top, call);
        }
        if (found.map(entry -> entry.content().isDirectory()).orElse(true)) {
            left.push(new Directory(found.map(Entry::id).orElse(EntryId.ROOT), top));
        }
        while (!left.isEmpty()) {
            Directory directory = left.pop();
            if (!call.clearance().mayList(directory.path())) {
                continue;
            }
            view.forEachChild(directory.id(), entry -> {
                RelativePath path = directory.path().child(entry.name());
                try {
                    write(entry, path, call);
                } catch (IOException failed) {
                    throw new UncheckedIOException(failed);
                }
                if (entry.content().isDirectory()) {
                    left.push(new Directory(entry.id(), path));
                }
            });
        }
    }

    private static void write(Entry entry, RelativePath path, ApiCall call) throws IOException {
        Map<String, @Nullable Object> shown = new LinkedHashMap<>();
        shown.put("path", path.toString());
        shown.put("type", type(entry.content()));
        if (entry.content() instanceof Content.File file) {
            shown.put("size", file.sizeBytes());
            shown.put(
                    "digest",
                    call.clearance().mayRead(path, entry) ? file.digest().toString() : null);
        } else if (entry.content() instanceof Content.Symlink(Bytes target)) {
            shown.put("target", Escaped.of(target));
        }
        shown.put("mode", mode(entry.attributes()));
        shown.put(
                "modified",
                Instant.ofEpochSecond(0, entry.attributes().mtimeNanos()).toString());
        shown.put("owner", entry.attributes().owner());
        shown.put("group", entry.attributes().group());
        shown.put("revision", entry.revision().toString());
        call.line(shown);
    }
}
