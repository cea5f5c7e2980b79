package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.history.edit.Conflict;
import dev.lockstep.history.edit.ConflictMerger;
import dev.lockstep.history.edit.Conflicts;
import dev.lockstep.history.edit.MergedText;
import dev.lockstep.history.edit.WriteResult;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.node.Editing;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Handles the requests that list, merge and resolve conflicts.
final class ConflictResources {
    private static final int CONFLICTS_USUAL = 1_000;
    private static final int CONFLICTS_MAX = 20_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Editing editing;
    private final FolderHistory history;

    ConflictResources(Editing editing, FolderHistory history) {
        this.editing = editing;
        this.history = history;
    }

    void list(ApiCall call) throws IOException, InterruptedException {
        int limit = (int) call.number("limit", CONFLICTS_USUAL, 1, CONFLICTS_MAX);
        call.load().awaitTurn();
        Clearance sender = call.clearance();
        List<Conflict> shown = editing.edits().conflicts().list(limit).stream()
                .filter(one -> !sender.isGuest() || sender.maySee(PathParameter.shown(one.copy()), true))
                .toList();
        call.json(new Responses.Copies(shown));
    }

    /// @param text the merged text without a byte order mark. Overlapping changes are enclosed in conflict
    ///     markers
    private record Merge(
            String fileRevision,
            String copyRevision,
            int overlaps,
            List<Integer> fileLines,
            List<Integer> copyLines,
            String text) {}

    void preview(ApiCall call) throws IOException, InterruptedException {
        RelativePath copy = PathParameter.shown(call.parameter("copy")
                .orElseThrow(() -> new IllegalArgumentException("the parameter 'copy' is missing")));
        try {
            ConflictMerger.Preview merged = merger(call).preview(copy);
            MergedText text = merged.text();
            call.json(new Merge(
                    merged.fileRevision().toString(),
                    merged.copyRevision().toString(),
                    text.overlaps(),
                    text.fileLines(),
                    text.copyLines(),
                    SavedText.of(text.bytes()).text()));
        } catch (MergedText.Impossible impossible) {
            call.error(
                    HttpServletResponse.SC_CONFLICT,
                    "the versions cannot be merged, because " + impossible.getMessage());
        }
    }

    /// A merge holds three versions in memory, so only a few merges may run at the same time.
    private ConflictMerger merger(ApiCall call) throws IOException, InterruptedException {
        call.load().awaitTurn();
        return new ConflictMerger(editing.edits().by(call.person().name()), history, editing.uploads());
    }

    void settle(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Decide asked = call.body(RequestBodies.Decide.class);
        RelativePath copy = PathParameter.shown(asked.copy());
        Revision copyRevision = Revision.parse(asked.copyRevision());
        Optional<Revision> fileRevision =
                Optional.ofNullable(asked.fileRevision()).map(Revision::parse);
        WriteResult result = asked.keep().equals("merged")
                ? merger(call).settle(copy, copyRevision, fileRevision, TIMEOUT)
                : editing.edits()
                        .by(call.person().name())
                        .conflicts()
                        .settle(
                                new Conflicts.Settlement(copy, copyRevision, fileRevision, keep(asked.keep())),
                                TIMEOUT);
        if (result instanceof WriteResult.Done(RelativePath kept, Optional<Revision> revision, boolean _)
                && revision.isEmpty()) {
            call.json(Map.of("path", kept.toString()));
        } else {
            WriteResources.tell(result, call);
        }
    }

    private static Conflicts.Keep keep(String word) {
        return switch (word) {
            case "file" -> Conflicts.Keep.FILE;
            case "copy" -> Conflicts.Keep.COPY;
            case "both" -> Conflicts.Keep.BOTH;
            default ->
                throw new IllegalArgumentException("the field 'keep' must be 'file', 'copy', 'both' or 'merged'");
        };
    }
}
