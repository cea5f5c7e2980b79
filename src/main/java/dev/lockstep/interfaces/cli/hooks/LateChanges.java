package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The changes that a hook cannot handle yet, because their files are not in the folder. The node reports such a change
/// after 10 s, so that it does not hold up the later ones. Not thread-safe.
final class LateChanges {
    private static final Duration CHECK_EVERY = Duration.ofMillis(500);
    /// Checking many changes takes at most this fraction of the time.
    private static final int CHECK_SHARE = 10;
    /// Stands for all paths while the node is still fetching files.
    private static final String ANY = "";

    private final ApiClient.Connection connection;
    private final Function<String, ChangeStream> streams;
    private final IgnoreRules patterns;
    private final NavigableMap<Long, Set<String>> pathsByIndex = new TreeMap<>();
    private @Nullable UnknownChanges unknown;
    private long checkNanos = System.nanoTime();

    /// A range of the log whose individual changes are not available.
    ///
    /// @param missing the watched paths that the folder lacked at the last check
    private record UnknownChanges(long after, long until, Set<String> missing) {}

    /// @param streams opens the stream of the hook's changes after a log index
    LateChanges(ApiClient.Connection connection, List<String> patterns, Function<String, ChangeStream> streams) {
        this.connection = connection;
        this.patterns = IgnoreRules.parse(Bytes.utf8(String.join("\n", patterns)));
        this.streams = streams;
    }

    boolean isEmpty() {
        return pathsByIndex.isEmpty() && unknown == null;
    }

    int size() {
        return pathsByIndex.values().stream().mapToInt(Set::size).sum();
    }

    /// Lowers a log index to just before the first late change.
    long settledIndex(long index) {
        return Math.min(
                pathsByIndex.isEmpty() ? index : pathsByIndex.firstKey() - 1,
                unknown == null ? index : unknown.after());
    }

    /// Keeps the late changes of a page, and returns the others together with the earlier ones that have arrived.
    List<ChangeStream.Received> sift(List<ChangeStream.Received> page) throws IOException, InterruptedException {
        List<ChangeStream.Received> placed = new ArrayList<>();
        if (Polling.left(checkNanos).isZero()) {
            long begunNanos = System.nanoTime();
            checkAgain(placed);
            checkNanos =
                    System.nanoTime() + Math.max(CHECK_EVERY.toNanos(), CHECK_SHARE * (System.nanoTime() - begunNanos));
        }
        page.forEach(change -> sort(change, placed));
        return placed;
    }

    private void sort(ChangeStream.Received change, List<ChangeStream.Received> placed) {
        if (Boolean.FALSE.equals(change.line().placed())) {
            pathsByIndex
                    .computeIfAbsent(change.line().index(), _ -> new HashSet<>())
                    .add(change.line().path());
        } else {
            placed.add(change);
        }
    }

    private void checkAgain(List<ChangeStream.Received> placed) throws IOException, InterruptedException {
        for (Long next = pathsByIndex.ceilingKey(0L); next != null; ) {
            ChangeStream.Page page = streams.apply(Long.toString(next - 1)).next(0);
            long end = Long.parseLong(page.index());
            Map<Long, Set<String>> checked = new HashMap<>(pathsByIndex.subMap(next, Math.max(next, end + 1)));
            checked.keySet().forEach(pathsByIndex::remove);
            page.changes().stream()
                    .filter(change -> checked.getOrDefault(change.line().index(), Set.of())
                            .contains(change.line().path()))
                    .forEach(change -> sort(change, placed));
            next = pathsByIndex.higherKey(Math.max(next, end));
        }
    }

    /// Gives up the individual changes in a range of the log, and watches the node's list of unwritten files instead.
    void replaceWithRange(long after, long until) throws IOException, InterruptedException {
        pathsByIndex.clear();
        Set<String> missing = missing(until);
        unknown =
                missing.isEmpty() ? null : new UnknownChanges(Math.max(0, Math.min(after, until - 1)), until, missing);
    }

    /// Returns whether files of that range have arrived since the last call. The hook then has to process all files.
    boolean hasRangeAdvanced() throws IOException, InterruptedException {
        UnknownChanges before = unknown;
        if (before == null) {
            return false;
        }
        Set<String> missing = missing(before.until());
        unknown = missing.isEmpty() ? null : new UnknownChanges(before.after(), before.until(), missing);
        return !missing.contains(ANY) && !missing.containsAll(before.missing());
    }

    private Set<String> missing(long index) throws IOException, InterruptedException {
        if (connection.patiently("/v1/placed/" + index + "?wait=1").statusCode()
                == HttpURLConnection.HTTP_GATEWAY_TIMEOUT) {
            return Set.of(ANY);
        }
        return connection.patiently("/v1/status").as(NodeStatus.class).unplaceable().stream()
                .map(PathProblem::path)
                .filter(path -> !path.isEmpty()
                        && (!patterns.isAny() || patterns.isIgnored(RelativePath.of(Escaped.parse(path)), true)))
                .collect(Collectors.toSet());
    }
}
