package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.text.Words;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.DirectoryDeletion;
import dev.lockstep.history.rewind.FirstImport;
import dev.lockstep.history.rewind.RewindPlan;
import dev.lockstep.history.rewind.RewindPlan.Fate;
import dev.lockstep.history.rewind.RewindResult;
import dev.lockstep.history.rewind.Rewinder;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.overview.ClusterOverview;
import dev.lockstep.interfaces.overview.ClusterView;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// Handles the requests to rewind a directory or the whole folder to an earlier point in time.
final class RewindResources {
    private static final int INSUFFICIENT_STORAGE = 507;
    /// A special value of the request field `to`. A rewind with this value restores the entries that the
    /// directory had when it was last deleted, and changes nothing else.
    private static final String DELETION = "deletion";

    private final Rewinder rewinder;
    private final FirstImport firstImport;
    private final Changes changes;
    private final ClusterOverview overview;

    RewindResources(Rewinder rewinder, FirstImport firstImport, Changes changes, ClusterOverview overview) {
        this.rewinder = rewinder;
        this.firstImport = firstImport;
        this.changes = changes;
        this.overview = overview;
    }

    /// Responds with a preview of the rewind, or performs the rewind and streams the progress as JSON lines.
    void rewind(ApiCall call) throws IOException, InterruptedException {
        RelativePath path = call.path();
        RequestBodies.Revert asked = call.body(RequestBodies.Revert.class);
        String to = asked.to();
        boolean isDeletion = to.equals(DELETION);
        DirectoryDeletion deletion = isDeletion ? changes.deletionOf(path).orElse(null) : null;
        if (isDeletion && deletion == null) {
            call.error(HttpServletResponse.SC_NOT_FOUND, "the journal has no record of a deleted directory at " + path);
            return;
        }
        OptionalLong moment = deletion != null
                ? OptionalLong.of(deletion.firstIndex() - 1)
                : PointInTimeParameter.logIndex(call, changes, "to", to);
        if (moment.isEmpty()) {
            call.error(
                    HttpServletResponse.SC_GONE,
                    "cannot rewind that far: the journal starts at log index " + changes.firstInJournal());
            return;
        }
        Rewinder.Wish wish = new Rewinder.Wish(
                path,
                moment.getAsLong(),
                asked.now() == null ? OptionalLong.empty() : OptionalLong.of(asked.now()),
                asked.node().isEmpty() ? null : NodeId.typed(asked.node()),
                asked.keepNew(),
                deletion,
                only(call));
        Optional<JournalLine> imported =
                isDeletion || ApiCall.isNumber(to) ? Optional.empty() : firstImport.lastDeletedBy(wish);
        if (imported.isPresent()) {
            call.error(
                    HttpServletResponse.SC_GONE,
                    "cannot rewind to that time, because it would delete files of the first import, such as "
                            + imported.get().path() + "; the earliest point in time that has them all is log index "
                            + imported.get().logIndex());
            return;
        }
        boolean isPlan = asked.plan() == null || asked.plan();
        Predicate<ChosenImage> isOlder =
                image -> image.mayBeOlderThanNamed(!isDeletion && PointInTimeParameter.isTime(to));
        if (!isPlan && wish.now().isPresent()) {
            // The caller has already confirmed a preview of this rewind.
            make(wish, isOlder, call);
            return;
        }
        RewindResult planned = rewinder.plan(wish, page(call));
        if (!(planned instanceof RewindResult.Planned(RewindPlan plan))) {
            refuse(planned, call);
            return;
        }
        String full = full(plan.growth());
        if (full != null) {
            call.error(INSUFFICIENT_STORAGE, full);
        } else if (isPlan) {
            call.json(shown(call, plan, isOlder));
        } else {
            make(wish, isOlder, call);
        }
    }

    /// Selects the changes of one row of the dashboard's *Activity* screen, if the request has the parameter `what`.
    private static @Nullable Predicate<JournalLine> only(ApiCall call) {
        JournalLine.What what = JournalResources.what(call.request().getParameter("what"));
        String who = call.parameter("who").orElse("");
        RelativePath top = call.path();
        Predicate<JournalLine> isInside = call.isSet("shallow")
                ? line -> line.path().parent().equals(top)
                        && !line.entry().content().isDirectory()
                : line -> line.path().startsWith(top);
        return what == null
                ? null
                : isInside.and(
                        line -> line.what() == what && line.who().orElse("").equals(who));
    }

    private static RewindPlan.@Nullable Page page(ApiCall call) {
        return call.parameter("list")
                .map(kind -> Arrays.stream(Fate.values())
                        .filter(fate -> fate.name().equalsIgnoreCase(kind))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException(
                                "the parameter 'list' must be back, older, moved, gone, lost or disputed")))
                .map(kind -> new RewindPlan.Page(kind, call.number("offset", 0, 0, Integer.MAX_VALUE)))
                .orElse(null);
    }

    private void make(Rewinder.Wish wish, Predicate<ChosenImage> isOlder, ApiCall call)
            throws IOException, InterruptedException {
        call.response().setContentType("application/x-ndjson");
        RewindResult result = rewinder.make(
                wish,
                call.person().name(),
                (done, of) -> sendProgress(call, new Responses.Rewound(done, of, null, null, null, null)));
        switch (result) {
            case RewindResult.Made(
                    int done,
                    int leftCount,
                    List<RewindResult.Left> left,
                    long undo,
                    List<ChosenImage> images) -> {
                List<PathProblem> shown = left.stream()
                        .map(one -> new PathProblem(one.path().toString(), one.reason()))
                        .toList();
                send(
                        call,
                        new Responses.Rewound(
                                done,
                                done + leftCount,
                                shown,
                                undo,
                                images.stream().filter(isOlder).toList(),
                                null));
            }
            case RewindResult.Interrupted(int done, int of) -> {
                String error =
                        "no majority of the nodes is reachable; send the same request again to continue the rewind";
                send(call, new Responses.Rewound(done, of, null, null, null, error));
            }
            case RewindResult.Planned _,
                    RewindResult.Missing _,
                    RewindResult.Gone _,
                    RewindResult.Refused _,
                    RewindResult.NoQuorum _ -> refuse(result, call);
        }
    }

    /// A lost connection stops the rewind, as Ctrl-C should, unless the request has the parameter `detached`.
    private static void sendProgress(ApiCall call, Responses.Rewound line) throws IOException {
        try {
            send(call, line);
        } catch (IOException disconnected) {
            if (!call.isSet("detached")) {
                throw disconnected;
            }
        }
    }

    private static void send(ApiCall call, Responses.Rewound line) throws IOException {
        call.line(line);
        call.response().flushBuffer();
    }

    private static void refuse(RewindResult why, ApiCall call) throws IOException {
        switch (why) {
            case RewindResult.Missing(String reason) -> call.error(HttpServletResponse.SC_NOT_FOUND, reason);
            case RewindResult.Gone(String reason) -> call.error(HttpServletResponse.SC_GONE, reason);
            case RewindResult.Refused(String reason) -> call.error(HttpServletResponse.SC_CONFLICT, reason);
            case RewindResult.NoQuorum() -> call.noQuorum("no quorum; nothing was changed");
            case RewindResult.Planned _, RewindResult.Made _, RewindResult.Interrupted _ ->
                throw new IllegalStateException("cannot build an error response, because the rewind did not fail");
        }
    }

    /// Returns an error message if the rewind would not fit on a member's disk, even if that member deleted all
    /// old file versions. Returns null otherwise.
    private @Nullable String full(long growth) {
        for (ClusterView.Row row : overview.view().nodes()) {
            if (row.answers() && row.freeBytes() != null && row.historyBytes() != null) {
                long available = row.freeBytes() + row.historyBytes();
                if (growth > available) {
                    return row.node() + " has only " + Words.bytes(available)
                            + " of disk space available, but the folder would grow by " + Words.bytes(growth);
                }
            }
        }
        return null;
    }

    private static Responses.Preview shown(ApiCall call, RewindPlan plan, Predicate<ChosenImage> isOlder) {
        Optional<Responses.ChangeLine> last = plan.last()
                .flatMap(line -> ChangeResources.shown(call, List.of(new Changes.AgreedChange(line, false))).stream()
                        .map(Responses.ChangeLine::ofJournal)
                        .findFirst());
        Map<String, Integer> directories = new LinkedHashMap<>();
        Map<String, List<String>> some = new LinkedHashMap<>();
        for (Fate kind : Fate.values()) {
            String name = kind.name().toLowerCase(Locale.ROOT);
            directories.put(name, plan.directories().getOrDefault(kind, 0));
            some.put(name, plan.some().getOrDefault(kind, List.of()));
        }
        ToIntFunction<Fate> files = kind -> plan.files().getOrDefault(kind, 0);
        return new Responses.Preview(
                plan.at(),
                plan.now(),
                last.orElse(null),
                files.applyAsInt(Fate.BACK),
                files.applyAsInt(Fate.OLDER),
                files.applyAsInt(Fate.MOVED),
                files.applyAsInt(Fate.GONE),
                files.applyAsInt(Fate.LOST),
                files.applyAsInt(Fate.DISPUTED),
                directories,
                some,
                plan.images().stream().filter(isOlder).toList());
    }
}
