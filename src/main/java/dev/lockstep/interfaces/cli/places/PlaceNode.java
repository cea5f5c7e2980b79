package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.Places;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.Consent;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// The running node, as `lockstep place` uses it. Nothing that it accepts deletes an entry in the cluster without the
/// user's consent. One thread.
final class PlaceNode {
    private static final Duration SYNC_MAX = Duration.ofMinutes(10);
    /// Files that could not be placed while the directory was away are tried again within this time.
    private static final Duration BACKOFF_MAX = Duration.ofSeconds(5);

    private static final Duration ASK_AGAIN = Duration.ofMillis(100);
    private static final int NAMED_MAX = 10;

    private final ApiClient client;
    private final boolean isAgreed;
    private final Set<String> givenUp = new HashSet<>();

    /// @param isAgreed whether the user has agreed to all deletions in advance
    PlaceNode(ApiClient client, boolean isAgreed) {
        this.client = client;
        this.isAgreed = isAgreed;
    }

    Path folder() throws IOException {
        return Path.of(client.status().folder()).toRealPath();
    }

    /// Returns when the node has compared its folder, and has placed all that it can.
    SyncReport settle() throws IOException {
        RequestBodies.Sync scan = new RequestBodies.Sync(false, false, true, SYNC_MAX.toMillis());
        return client.post("/v1/sync", scan, SYNC_MAX).as(SyncReport.class);
    }

    /// Names the cluster's entries of a place that none of the copies has, and asks whether they may be deleted. While
    /// the node's own disk is mounted there it halts nothing, and a missing entry is a change on its way.
    ///
    /// @throws IOException if the user does not agree
    void requireComplete(Places.Mount place, List<Path> copies) throws IOException {
        settle();
        NodeStatus status = client.status();
        if (status.deletionsHalted() == null) {
            return;
        }
        Set<String> waiting =
                status.unplaceable().stream().map(PathProblem::path).collect(Collectors.toSet());
        List<String> missing = new MissingEntries(client, waiting, status.placedIndex())
                .below(name(place), copies).stream()
                        .filter(path -> !givenUp.contains(path))
                        .toList();
        if (missing.isEmpty()) {
            return;
        }
        LogFormat.tell(
                "this server has no copy of " + missing.size() + " of the cluster's entries. Unless they are new,"
                        + " this command deletes them on all servers; files stay in the history:");
        missing.stream().limit(NAMED_MAX).forEach(path -> System.err.println("  " + path));
        if (missing.size() > NAMED_MAX) {
            System.err.println("  and " + (missing.size() - NAMED_MAX) + " more");
        }
        if (!isAgreed && !Consent.ask("Delete them?")) {
            throw new IOException("nothing was deleted; to keep them, copy them into " + place.directory()
                    + " with their owners, from the former directory or another server, and repeat this command");
        }
        givenUp.addAll(missing);
    }

    /// Lets the node use the directory that is at the place's mount point now.
    void accept(Places.Mount place) throws IOException, InterruptedException {
        // The node has to find the other disk before it can accept it, which this also waits for.
        requireComplete(place, List.of(place.point()));
        client.post("/v1/disks/" + PathArgument.encode(name(place)), new RequestBodies.Empty(), SYNC_MAX)
                .as(Responses.Done.class);
        Polling.every(ASK_AGAIN).atMost(BACKOFF_MAX).until(() -> client.status().toPlace() == 0);
        settle().unsettled().forEach(line -> LogFormat.tell("not settled: " + line));
    }

    private static String name(Places.Mount place) {
        return Escaped.of(Bytes.utf8(place.folder().relativize(place.point()).toString()));
    }
}
