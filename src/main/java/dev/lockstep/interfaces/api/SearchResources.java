package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.query.Deletions;
import dev.lockstep.history.query.NameSearch;
import dev.lockstep.history.query.ReadResult;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.node.Node;
import java.io.IOException;
import java.util.List;

/// Handles the requests that search for files by a part of their name, and that list deleted files. Both kinds of
/// request read the local catalog of this node.
final class SearchResources {
    private static final int LIMIT = 50;
    private static final int LIMIT_MAX = 1_000;

    private final Node node;

    /// The response of `/v1/deleted`.
    ///
    /// @param index the log index at which the deletions were read
    private record Deleted(long index, List<Deletions.Deletion> deletions) {}

    SearchResources(Node node) {
        this.node = node;
    }

    void search(ApiCall call) throws IOException, InterruptedException {
        String text = call.parameter("q").orElse("");
        if (text.isBlank()) {
            throw new IllegalArgumentException(
                    "the parameter 'q' is missing; set it to a part of a file name, as in /v1/search?q=price");
        }
        if (text.length() > Limits.PATH_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the parameter 'q' must not be longer than " + Limits.PATH_BYTES_MAX + " characters");
        }
        int limit = (int) call.number("limit", LIMIT, 1, LIMIT_MAX);
        Clearance sender = call.clearance();
        call.load().awaitTurn();
        call.json(node.<Responses.Hits>read(
                view -> new Responses.Hits(view.appliedIndex(), NameSearch.of(view, text, limit, sender::maySee))));
    }

    void deleted(ApiCall call) throws IOException, InterruptedException {
        RelativePath directory = call.path();
        int limit = (int) call.number("limit", LIMIT, 1, LIMIT_MAX);
        Clearance sender = call.clearance();
        call.load().awaitTurn();
        ReadResult.Found<List<Deletions.Deletion>> found =
                node.queries().history().deletions(directory, limit, path -> sender.maySee(path, true));
        call.json(new Deleted(found.index(), found.value()));
    }
}
