package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.history.edit.PathEdits;
import dev.lockstep.history.edit.WriteResult;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.ETags;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// Handles the requests that rename or copy files and directories, and that create or delete directories.
final class PathResources {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /// The maximum time that one request spends deleting a directory tree. If the deletion takes longer, the
    /// response asks the client to repeat the request.
    private static final Duration DELETES_FOR = Duration.ofSeconds(5);

    private final Node node;

    PathResources(Node node) {
        this.node = node;
    }

    private PathEdits edits(ApiCall call) {
        return node.editing().edits().by(call.person().name()).paths();
    }

    void copy(ApiCall call) throws IOException, InterruptedException {
        RelativePath to =
                PathParameter.shown(call.body(RequestBodies.Relocate.class).to());
        WriteResources.tell(edits(call).copy(call.path(), to, ETags.condition(call.request()), TIMEOUT), call);
    }

    void move(ApiCall call) throws IOException, InterruptedException {
        RelativePath to =
                PathParameter.shown(call.body(RequestBodies.Relocate.class).to());
        WriteResources.tell(edits(call).move(call.path(), to, ETags.condition(call.request()), TIMEOUT), call);
    }

    void create(ApiCall call) throws IOException, InterruptedException {
        Attributes usual = call.clearance().ofNew(call.path()).directory();
        String mode = call.request().getParameter("mode");
        if (mode != null && !mode.matches("0?[0-7]{3}")) {
            throw new IllegalArgumentException("the parameter 'mode' must have three octal digits, such as 700");
        }
        Attributes attributes = mode == null
                ? usual
                : new Attributes(usual.directoryBits() | Integer.parseInt(mode, 8), 0, usual.owner(), usual.group());
        WriteResources.tell(edits(call).createDirectory(call.path(), attributes, TIMEOUT), call);
    }

    void delete(ApiCall call) throws IOException, InterruptedException {
        RelativePath directory = call.path();
        if (directory.isRoot()) {
            throw new IllegalArgumentException(
                    "the folder itself cannot be deleted; specify a directory inside the folder");
        }
        Optional<Revision> current = node.folderAccess().entry(directory).map(Entry::revision);
        if (!ETags.condition(call.request()).test(current)) {
            WriteResources.tell(new WriteResult.Stale(directory, current), call);
            return;
        }
        String given = call.request().getParameter("until");
        long until = given == null
                ? node.read(Catalog.View::appliedIndex)
                : PointInTimeParameter.logIndex(call, node.queries().changes(), "until", given)
                        .orElse(0);
        Optional<WriteResult> result =
                edits(call).deleteDirectory(directory, ETags.condition(call.request()), until, DELETES_FOR);
        if (result.isPresent()) {
            WriteResources.tell(result.get(), call);
            return;
        }
        call.json(HttpServletResponse.SC_ACCEPTED, Map.of("until", until));
    }
}
