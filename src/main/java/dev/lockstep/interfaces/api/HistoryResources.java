package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.query.Archives;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.DiskUsage;
import dev.lockstep.history.query.FileRevision;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.history.query.Listing;
import dev.lockstep.history.query.PathHistory;
import dev.lockstep.history.query.ReadResult;
import dev.lockstep.history.query.UsageReport;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Handles the requests that read a path in the folder: file contents, archives, listings and histories. Reads
/// are linearizable by default. With `?consistency=local`, a read uses this node's own state, which may be stale.
/// Every successful response contains the log index at which the data was read.
final class HistoryResources {
    private final FolderHistory history;
    private final Archives archives;
    private final Changes changes;
    private final DiskUsage usage;

    HistoryResources(FolderHistory history, Archives archives, Changes changes, DiskUsage usage) {
        this.history = history;
        this.archives = archives;
        this.changes = changes;
        this.usage = usage;
    }

    private static boolean isLocal(ApiCall call) {
        String consistency = call.request().getParameter("consistency");
        if (consistency != null && !consistency.equals("local") && !consistency.equals("linearizable")) {
            throw new IllegalArgumentException("consistency must be 'linearizable' (the default) or 'local'");
        }
        return "local".equals(consistency);
    }

    /// Returns the result if the read succeeded. Otherwise sends an error response and returns null.
    static <T> ReadResult.@Nullable Found<T> found(ReadResult<T> looked, ApiCall call) throws IOException {
        switch (looked) {
            case ReadResult.Found<T> found -> {
                call.response().setHeader(ApiCall.INDEX, Long.toString(found.index()));
                return found;
            }
            case ReadResult.Missing<T>(String reason) -> call.error(HttpServletResponse.SC_NOT_FOUND, reason);
            case ReadResult.Gone<T>(String reason) -> call.error(HttpServletResponse.SC_GONE, reason);
            case ReadResult.Unfit<T>(String reason) -> call.error(HttpServletResponse.SC_CONFLICT, reason);
            case ReadResult.NoQuorum<T>() ->
                call.noQuorum("no quorum; add ?consistency=local to read this node's data, which may be stale");
        }
        return null;
    }

    private static boolean refuseIfMoved(ApiCall call) throws IOException {
        boolean isMoved = !call.clearance().isAsChecked();
        if (isMoved) {
            call.error(
                    HttpServletResponse.SC_CONFLICT,
                    "the path changed while the request was being processed; try again");
        }
        return isMoved;
    }

    void file(ApiCall call) throws IOException, InterruptedException {
        OptionalLong at = PointInTimeParameter.at(call, changes);
        RelativePath path = call.path();
        ReadResult.Found<FileRevision> found = found(
                at.isPresent()
                        ? history.find(path, at.getAsLong(), isLocal(call))
                        : history.find(path, ApiCall.revision(call.request()), isLocal(call)),
                call);
        if (found != null && !refuseIfMoved(call)) {
            try (FileRevision file = found.value()) {
                file.image()
                        .filter(image -> image.mayBeOlderThanNamed(
                                PointInTimeParameter.isTime(call.request().getParameter("at"))))
                        .ifPresent(image -> call.response().setHeader(ChosenImage.HEADER, image.toHeader()));
                FileResponse.send(file, call);
            }
        }
    }

    void list(ApiCall call) throws IOException, InterruptedException {
        boolean withDeleted = call.isSet("deleted");
        OptionalLong at = PointInTimeParameter.at(call, changes);
        RelativePath path = call.path();
        FolderHistory.Excerpt excerpt = new FolderHistory.Excerpt(
                call.parameter("after").map(HistoryResources::name),
                (int) call.number("limit", FolderHistory.ENTRIES_MAX, 1, FolderHistory.ENTRIES_MAX),
                call.clearance()::mayList);
        if (at.isPresent() && withDeleted) {
            throw new IllegalArgumentException("the parameters 'at' and 'deleted' cannot be combined, because deleted"
                    + " paths cannot be listed for an earlier point in time");
        }
        call.load().awaitTurn();
        ReadResult.Found<Listing> found = found(
                at.isPresent()
                        ? history.list(path, excerpt, at.getAsLong(), isLocal(call))
                        : history.list(path, excerpt, withDeleted, isLocal(call)),
                call);
        if (found != null && !refuseIfMoved(call)) {
            call.json(shown(found.value(), call.clearance()));
        }
    }

    private static Listing shown(Listing all, Clearance sender) {
        List<Listing.DeletedFile> deleted = all.deletedFiles().stream()
                .filter(file -> !sender.isGuest() || sender.maySee(PathParameter.shown(file.path()), true))
                .toList();
        return new Listing(
                all.path(),
                all.index(),
                all.entries(),
                deleted.stream().map(Listing.DeletedFile::path).toList(),
                deleted,
                all.isWhole());
    }

    void usage(ApiCall call) throws IOException, InterruptedException {
        int limit = (int) call.number("limit", FolderHistory.ENTRIES_MAX, 1, FolderHistory.ENTRIES_MAX);
        call.load().awaitTurn();
        ReadResult.Found<UsageReport> found = found(usage.of(call.path(), limit, isLocal(call)), call);
        if (found != null) {
            call.json(found.value());
        }
    }

    private static Name name(String shown) {
        RelativePath path = PathParameter.shown(shown);
        if (path.depth() != 1) {
            throw new IllegalArgumentException("a name must not contain a slash: " + shown);
        }
        return path.name();
    }

    private static Set<Name> names(ApiCall call, String parameter) {
        return call.parameters(parameter).stream().map(HistoryResources::name).collect(Collectors.toSet());
    }

    void archive(ApiCall call) throws IOException, InterruptedException {
        RelativePath directory = call.path();
        Set<Name> only = names(call, "name");
        Set<Name> except = names(call, "except");
        Clearance sender = call.clearance();
        Archives.Selection selection = new Archives.Selection(
                directory,
                name -> (only.isEmpty() || only.contains(name)) && !except.contains(name),
                sender::mayList,
                sender::mayRead);
        call.load().reserve(AdmissionControl.STREAM_BYTES);
        HttpServletResponse response = call.response();
        ReadResult<RelativePath> result = archives.write(selection, isLocal(call), logIndex -> {
            response.setHeader(ApiCall.INDEX, Long.toString(logIndex));
            response.setHeader("Content-Disposition", "attachment");
            return call.beginStream("application/zip")
                            && call.parameter("check").isEmpty()
                    ? Optional.of(response.getOutputStream())
                    : Optional.empty();
        });
        if (!(result instanceof ReadResult.Found<RelativePath>)) {
            var _ = found(result, call);
        }
    }

    void log(ApiCall call) throws IOException, InterruptedException {
        int limit = (int) call.number("limit", FolderHistory.LINES_MAX, 1, FolderHistory.LINES_MAX);
        Clearance sender = call.clearance();
        ReadResult.Found<PathHistory> found = found(
                history.log(call.path(), isLocal(call), limit, (from, at) -> sender.maySee(from, at, Optional.empty())),
                call);
        if (found != null && !refuseIfMoved(call)) {
            call.json(found.value());
        }
    }
}
