package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.Timeline;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.node.ChangeFilter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Handles the requests for past changes: the journal (newest change first) and the timeline.
final class JournalResources {
    private static final int LIMIT = 100;
    private static final int BUCKETS = 60;
    private static final int BUCKETS_MAX = 1_000;

    private final Changes changes;

    JournalResources(Changes changes) {
        this.changes = changes;
    }

    void journal(ApiCall call) throws IOException, InterruptedException {
        call.load().awaitTurn();
        long after = logIndex(call, "since", 0);
        long before = logIndex(call, "before", Long.MAX_VALUE);
        int limit = (int) call.number("limit", LIMIT, 1, ChangeResources.LIMIT_MAX);
        Changes.Answer.ChangeBatch found = changes.latest(after, before, limit, filter(call));
        List<JournalLine> lines =
                found.changes().stream().map(Changes.AgreedChange::line).toList();
        // The response is paginated. If this page is full, omit the erasures that happened before the oldest
        // change on this page. Those erasures belong on later pages.
        long pageAfter = JournalLine.isFull(lines, limit) ? lines.getFirst().logIndex() : after;
        call.json(new Responses.JournalPage(
                found.index(),
                changes.firstInJournal(),
                Stream.concat(
                                ChangeResources.shown(call, found.changes()).reversed().stream()
                                        .map(Responses.ChangeLine::ofJournal),
                                erasures(call, pageAfter, before))
                        .sorted(Comparator.comparingLong(Responses.ChangeLine::index)
                                .reversed())
                        .toList()));
    }

    /// Returns the erasures (permanent removals of old file versions) in a range of log indexes. An erasure does
    /// not record its path, so the result is empty unless the request is for the whole folder.
    private Stream<Responses.ChangeLine> erasures(ApiCall call, long after, long before) {
        if (!call.path().isRoot() || !call.parameters("only").isEmpty()) {
            return Stream.empty();
        }
        return changes.erasures(after, before).entrySet().stream()
                .map(one -> Responses.ChangeLine.of(one.getKey(), one.getValue()))
                .filter(line -> matches(call, "what", line.what())
                        && matches(call, "node", line.node())
                        && matches(call, "who", line.who()));
    }

    private static boolean matches(ApiCall call, String parameter, @Nullable String value) {
        return call.parameter(parameter)
                .map(wanted -> wanted.equalsIgnoreCase(value))
                .orElse(true);
    }

    private record Shown(
            String from, String to, long first, List<Timeline.Bucket> buckets, List<Map<String, Object>> deletions) {}

    void timeline(ApiCall call) throws IOException, InterruptedException {
        call.load().awaitTurn();
        Instant to = time(call, "to", Instant.now());
        Instant from = time(call, "from", to.minus(Duration.ofDays(1)));
        int buckets = (int) call.number("buckets", BUCKETS, 1, BUCKETS_MAX);
        if (!from.isBefore(to)) {
            throw new IllegalArgumentException("'from' must be earlier than 'to'");
        }
        Timeline timeline = changes.timeline(from, to, buckets, filter(call));
        call.json(new Shown(
                from.toString(),
                to.toString(),
                changes.firstInJournal(),
                timeline.parts(),
                timeline.deletions().stream().map(JournalResources::shown).toList()));
    }

    private static Instant time(ApiCall call, String name, Instant usual) {
        String given = call.request().getParameter(name);
        try {
            return given == null ? usual : Instant.parse(given);
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException(name + " must be a time such as 2026-12-21T13:00:00Z", malformed);
        }
    }

    private static Map<String, Object> shown(Timeline.Deletion deletion) {
        Map<String, Object> shown = new LinkedHashMap<>();
        shown.put("index", deletion.index());
        shown.put("time", deletion.at().toString());
        shown.put("node", deletion.node().value());
        shown.put("path", deletion.path().toString());
        shown.put("files", deletion.files());
        return shown;
    }

    /// Converts a request parameter to a log index. Returns `usual` if the parameter is missing, and 0 if the
    /// parameter is a time before the start of the journal.
    private long logIndex(ApiCall call, String name, long usual) throws IOException, InterruptedException {
        String given = call.request().getParameter(name);
        return given == null
                ? usual
                : PointInTimeParameter.logIndex(call, changes, name, given).orElse(0);
    }

    private static BiPredicate<Catalog.View, JournalLine> filter(ApiCall call) {
        if (Responses.ChangeLine.ERASED.equals(call.request().getParameter("what"))) {
            return (_, _) -> false;
        }
        ChangeFilter paths = new ChangeFilter(call.path(), call.parameters("only"));
        @Nullable String node = call.request().getParameter("node");
        NodeId wanted = node == null ? null : NodeId.typed(node);
        JournalLine.What what = what(call.request().getParameter("what"));
        String who = call.request().getParameter("who");
        return (view, line) -> (wanted == null || line.by().node().equals(wanted))
                && (what == null || line.what() == what)
                && (who == null || line.who().filter(who::equalsIgnoreCase).isPresent())
                && paths.test(view, line);
    }

    static JournalLine.@Nullable What what(@Nullable String given) {
        if (given == null) {
            return null;
        }
        return Arrays.stream(JournalLine.What.values())
                .filter(each -> ChangeResources.name(each).equals(given))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the parameter 'what' must be one of "
                        + Arrays.stream(JournalLine.What.values())
                                .map(ChangeResources::name)
                                .collect(Collectors.joining(", "))
                        + ", " + Responses.ChangeLine.ERASED + ", not '" + given.toLowerCase(Locale.ROOT) + "'"));
    }
}
