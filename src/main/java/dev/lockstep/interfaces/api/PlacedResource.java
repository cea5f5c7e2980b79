package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.history.verify.PlacedResult;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Handles `/v1/placed`, which responds with 204 when all commits up to a log index have been written to this
/// node's folder. The request can restrict the wait to specific paths.
final class PlacedResource {
    private static final String UNPLACED = "Lockstep-Unplaced";
    private static final int PATHS_MAX = 100;
    private static final Duration ASK_AGAIN = Duration.ofMillis(50);

    private final Node node;

    PlacedResource(Node node) {
        this.node = node;
    }

    void placed(ApiCall call) throws IOException, InterruptedException {
        String given = call.path().toString();
        if (!ApiCall.isNumber(given)) {
            throw new IllegalArgumentException(
                    "INDEX in /v1/placed/INDEX must be a log index, such as the index that /v1/sync returns");
        }
        long index = Long.parseLong(given);
        List<RelativePath> paths = call.parameters("path").stream()
                .map(path -> path.isEmpty() ? RelativePath.ROOT : PathParameter.shown(path))
                .toList();
        if (paths.size() > PATHS_MAX) {
            throw new IllegalArgumentException(
                    "at most " + PATHS_MAX + " paths are allowed; specify their parent directory instead");
        }
        long deadline = System.nanoTime()
                + TimeUnit.SECONDS.toNanos(call.number("wait", 0, 0, ChangeResources.WAIT_SECONDS_MAX));
        Optional<String> missing = node.queries().progress().await(index, Polling.left(deadline))
                ? missing(call, index, paths.isEmpty() ? List.of(RelativePath.ROOT) : paths, deadline)
                : Optional.of(node.id() + " has the log only up to index "
                        + node.queries().changes().known().last() + ", but the request needs index " + index);
        if (missing.isEmpty()) {
            call.response().setStatus(HttpServletResponse.SC_NO_CONTENT);
        } else {
            call.error(
                    HttpServletResponse.SC_GATEWAY_TIMEOUT,
                    call.clearance().isGuest()
                            ? "the folder does not contain all changes up to log index " + index
                            : missing.get());
        }
    }

    /// Waits until the commits are written to the folder. Returns the reason for a failure, or empty on success.
    ///
    /// The response header `Lockstep-Unplaced` reports how many entries this node cannot write. If the request
    /// names only files, it fails if one of these files cannot be written. Any other request ignores unwritable
    /// entries by default. With the parameter `strict`, a request keeps waiting for unwritable entries, and fails
    /// when the timeout expires.
    private Optional<String> missing(ApiCall call, long index, List<RelativePath> paths, long deadline)
            throws InterruptedException {
        Set<EntryId> files = node.read(view -> filesAt(view, paths));
        boolean isStrict = call.isSet("strict");
        Function<PlacedResult, Optional<String>> refusal = result -> result.unplaced().stream()
                .filter(one -> !files.isEmpty() || (isStrict && (result.isCut() || concerns(one, paths))))
                .findFirst()
                .map(one -> one.path() + ": " + one.reason());
        PlacedResult placement = Polling.every(ASK_AGAIN)
                .atMost(isStrict ? Polling.left(deadline).minus(ASK_AGAIN) : Duration.ZERO)
                .poll(
                        () -> node.verification().barrier().awaitPlaceable(index, files, Polling.left(deadline)),
                        result -> refusal.apply(result).isEmpty());
        if (!placement.unplaced().isEmpty()) {
            call.response().setIntHeader(UNPLACED, placement.unplaced().size());
        }
        return refusal.apply(placement).or(placement::late);
    }

    private static boolean concerns(Problem problem, List<RelativePath> paths) {
        return paths.stream().anyMatch(path -> problem.path().startsWith(path) || path.startsWith(problem.path()));
    }

    /// Returns the ids of the files and symlinks at the paths, together with the ids of their parent directories.
    /// The result is empty if any of the paths is a directory or does not exist.
    private static Set<EntryId> filesAt(Catalog.View view, List<RelativePath> paths) {
        Set<EntryId> entries = new HashSet<>();
        for (RelativePath path : paths) {
            List<Entry> along = view.along(path);
            if (path.isRoot()
                    || along.size() < path.depth()
                    || along.getLast().content().isDirectory()) {
                return Set.of();
            }
            along.forEach(entry -> entries.add(entry.id()));
        }
        return Set.copyOf(entries);
    }
}
