package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.Changes.Answer;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.history.query.SharedPolls;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Authorizer;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.node.ChangeFilter;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Handles the requests for the change feed of the folder (`/v1/changes`).
final class ChangeResources {
    private static final int LIMIT = 1_000;
    static final int LIMIT_MAX = 10_000;
    /// The longest time that a request may wait for changes. This limit is shorter than the idle timeout of a
    /// connection.
    static final int WAIT_SECONDS_MAX = 50;

    private final Node node;
    private final Changes changes;
    private final SharedPolls polls;
    private final ServedMirrors mirrors;

    ChangeResources(Node node, ServedMirrors mirrors) {
        this.node = node;
        this.changes = node.queries().changes();
        this.polls = new SharedPolls(changes);
        this.mirrors = mirrors;
    }

    void changes(ApiCall call) throws IOException, InterruptedException {
        ChangeFilter filter = new ChangeFilter(call.path(), call.parameters("only"));
        if (!beginRead(node, call, 0)) {
            return;
        }
        call.response().setHeader(ApiCall.INDEX, Long.toString(changes.known().last()));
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
        OptionalLong index = PointInTimeParameter.logIndex(call, changes, "since", since);
        if (index.isEmpty()) {
            unknown(changes.known().first(), call);
            return;
        }
        boolean isMirror = call.request().getHeader(Responses.MIRROR_HEADER) != null
                && call.isSet("agreed")
                && call.parameters("only").isEmpty();
        switch (isMirror ? afterForMirror(call, index.getAsLong(), filter) : after(call, index.getAsLong(), filter)) {
            case Answer.ChangeBatch _
            when call.clearance().isRevoked() -> {
                Authorizer.challenge(call.request(), call.response());
                call.error(HttpServletResponse.SC_UNAUTHORIZED, "the credential has been revoked");
            }
            case Answer.ChangeBatch batch
            when batch.changes().stream().anyMatch(change -> movesHiddenParent(call, change.line())) ->
                unknown(batch.index() + 1, call);
            case Answer.ChangeBatch(long last, List<Changes.AgreedChange> found) -> {
                setModeHeader(node, call);
                call.json(new Responses.ChangePage(last, shown(call, found)));
            }
            case Answer.Unknown(long first) -> unknown(first, call);
            case Answer.NoQuorum() ->
                call.noQuorum("this node has not reached the requested log index, and cannot contact a majority of the"
                        + " nodes");
        }
    }

    /// Prepares a read that is local by default. Waits for the leader's commit index if the request asks for a
    /// linearizable read, or if this node has not applied `neededIndex` yet.
    ///
    /// @return false if there is no quorum, in which case the error has been sent
    static boolean beginRead(Node node, ApiCall call, long neededIndex) throws IOException, InterruptedException {
        boolean isLocal = !call.parameters("consistency").contains("linearizable")
                && neededIndex <= node.queries().changes().known().last();
        if (isLocal || node.queries().freshness().await(Duration.ZERO)) {
            call.response().setHeader(Responses.CLUSTER_HEADER, node.cluster());
            return true;
        }
        call.response().setIntHeader("Retry-After", 1);
        call.noQuorum("this server has no quorum; try another server");
        return false;
    }

    /// Tells a mirror who can use its directory. Call this after the response's log index is known, so that the
    /// permissions are at least as recent as the files.
    static void setModeHeader(Node node, ApiCall call) throws IOException {
        if (call.request().getHeader(Responses.MIRROR_HEADER) != null && !node.isWitness()) {
            node.folderAccess()
                    .effectiveMode(call.path())
                    .ifPresent(mode -> call.response().setHeader(Responses.MODE_HEADER, mode));
        }
    }

    /// Returns whether a change moves a parent of the directory to which the caller is confined. Such a change
    /// replaces the whole directory, but the caller may not see it.
    private static boolean movesHiddenParent(ApiCall call, JournalLine line) {
        return line.from().isPresent()
                && Stream.of(line.path(), line.from().get())
                        .anyMatch(path ->
                                call.clearance().isOutside(path) && call.path().startsWith(path));
    }

    /// Like [#after], for one of the hundreds of mirrors that may follow the same directory.
    private Answer afterForMirror(ApiCall call, long index, ChangeFilter filter)
            throws IOException, InterruptedException {
        Duration patience = Duration.ofSeconds(call.number("wait", 0, 0, WAIT_SECONDS_MAX));
        call.load().awaitTurn();
        Answer answer = changes.after(new Changes.Question(index, filter, true, LIMIT, Duration.ZERO));
        if (answer instanceof Answer.ChangeBatch batch && batch.changes().isEmpty() && !patience.isZero()) {
            mirrors.setBehind(call, false);
            call.load().endTurn();
            answer = polls.after(call.path(), new Changes.Question(batch.index(), filter, true, LIMIT, patience));
            call.load().awaitTurn();
        }
        mirrors.setBehind(
                call,
                !(answer instanceof Answer.ChangeBatch batch && batch.changes().isEmpty()));
        return answer;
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

    private record Unknown(String error, String code, long first) {}

    private void unknown(long first, ApiCall call) throws IOException {
        call.json(
                HttpServletResponse.SC_GONE,
                new Unknown(
                        "the requested changes are not available (the change feed starts at log index " + first
                                + "); request /v1/entries, and continue from the log index in that response's"
                                + " Lockstep-Index header",
                        "gone",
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
            // The same commit may have edited the file at its new path, which must not be revealed.
            entry = path == null ? line.before().orElseThrow() : entry;
            path = path == null ? from : path;
            from = null;
        }
        boolean isReadable = sender.mayRead(line.path(), entry);
        return Optional.of(new Responses.ChangeLine(
                line.logIndex(),
                what,
                Objects.requireNonNull(path).toString(),
                from == null ? null : from.toString(),
                FolderHistory.type(entry.content()),
                entry.content() instanceof Content.File file ? file.sizeBytes() : null,
                entry.content() instanceof Content.File file && isReadable
                        ? file.digest().toString()
                        : null,
                FolderHistory.mode(entry.attributes()),
                entry.revision().toString(),
                line.by().node().value(),
                line.who().orElse(null),
                FolderHistory.time(line.by().clockMillis()),
                change.isPlaced(),
                entry.content() instanceof Content.Symlink(Bytes target) ? Escaped.of(target) : null,
                FolderHistory.modified(entry.attributes()),
                entry.attributes().owner(),
                entry.attributes().group(),
                entry.id().value(),
                entry.changed().toString(),
                line.isRewind()));
    }

    static String name(JournalLine.What what) {
        return what.name().toLowerCase(Locale.ROOT);
    }
}
