package dev.lockstep.cli;

import dev.lockstep.model.Bytes;
import dev.lockstep.model.Escaped;
import dev.lockstep.state.Places;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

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
        return Path.of(status().path("folder").asString()).toRealPath();
    }

    private JsonNode status() throws IOException {
        return ApiClient.parse(client.get("/v1/status"));
    }

    /// Returns when the node has compared its folder, and has placed all that it can.
    JsonNode settle() throws IOException {
        String scan = "{\"scan\":true,\"timeoutMillis\":" + SYNC_MAX.toMillis() + "}";
        return ApiClient.parse(client.post("/v1/sync", scan, SYNC_MAX));
    }

    /// Names the cluster's entries of a place that none of the copies has, and asks whether they may be deleted. While
    /// the node's own disk is mounted there it halts nothing, and a missing entry is a change on its way.
    ///
    /// @throws IOException if the user does not agree
    void requireComplete(Places.Mount place, List<Path> copies) throws IOException {
        settle();
        JsonNode status = status();
        if (!status.path("deletionsHalted").isString()) {
            return;
        }
        Set<String> waiting = new HashSet<>(status.path("unplaceable").findValuesAsString("path"));
        List<String> missing = new MissingEntries(
                        client, waiting, status.path("placedIndex").asLong())
                .below(name(place), copies).stream()
                        .filter(path -> !givenUp.contains(path))
                        .toList();
        if (missing.isEmpty()) {
            return;
        }
        NodeRun.tell("this server has no copy of " + missing.size() + " of the cluster's entries. Unless they are new,"
                + " this command deletes them on all servers; files stay in the history:");
        missing.stream().limit(NAMED_MAX).forEach(path -> System.err.println("  " + path));
        if (missing.size() > NAMED_MAX) {
            System.err.println("  and " + (missing.size() - NAMED_MAX) + " more");
        }
        if (!isAgreed && !Consent.isGiven("Delete them?")) {
            throw new IOException("nothing was deleted; to keep them, copy them into " + place.directory()
                    + " with their owners, from the former directory or another server, and repeat this command");
        }
        givenUp.addAll(missing);
    }

    /// Lets the node use the directory that is at the place's mount point now.
    void accept(Places.Mount place) throws IOException, InterruptedException {
        // The node has to find the other disk before it can accept it, which this also waits for.
        requireComplete(place, List.of(place.point()));
        ApiClient.parse(client.post("/v1/disks/" + PathArgument.encode(name(place)), "{}", SYNC_MAX));
        long begun = System.nanoTime();
        while (status().path("toPlace").asInt() > 0 && System.nanoTime() - begun < BACKOFF_MAX.toNanos()) {
            Thread.sleep(ASK_AGAIN);
        }
        settle().path("unsettled").forEach(line -> NodeRun.tell("not settled: " + line.asString()));
    }

    private static String name(Places.Mount place) {
        return Escaped.of(Bytes.utf8(place.folder().relativize(place.point()).toString()));
    }
}
