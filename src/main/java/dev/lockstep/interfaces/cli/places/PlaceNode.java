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

/// The operations that `lockstep place` performs on the running node. If accepting a mount would delete entries
/// from the cluster, the user has to consent first. The same applies if it would add local files to a
/// directory that the cluster already has. Not thread-safe.
final class PlaceNode {
    private static final Duration SYNC_MAX = Duration.ofMinutes(10);
    /// The longest time that the node waits before it retries a failed write. Writes to a directory fail while
    /// the directory is unmounted.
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

    /// Waits until the node has scanned its folder and has written all the files that it can.
    SyncReport settle() throws IOException {
        RequestBodies.Sync scan = new RequestBodies.Sync(false, false, true, SYNC_MAX.toMillis());
        return client.post("/v1/sync", scan, SYNC_MAX).as(SyncReport.class);
    }

    /// Asks the user for consent if accepting the mount would delete files from the cluster. These are the
    /// cluster's files below the mount point that exist in none of the directories in `copies`. The user is asked
    /// only if the node has stopped replicating deletions, which it does when a mount changes. Otherwise, a
    /// missing file is just an ordinary pending change.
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
        LogFormat.tell("this server has no copy of " + missing.size() + " of the cluster's files and directories. If"
                + " you continue, they are deleted on all servers, except for any that were just created. Deleted"
                + " files remain in the history. The missing paths are:");
        missing.stream().limit(NAMED_MAX).forEach(path -> System.err.println("  " + path));
        if (missing.size() > NAMED_MAX) {
            System.err.println("  and " + (missing.size() - NAMED_MAX) + " more");
        }
        if (!isAgreed && !Consent.ask("Delete them?")) {
            throw new IOException("nothing was deleted. To keep the missing files, copy them from the old directory or"
                    + " from another server into " + place.directory()
                    + ", with their owners preserved. Then repeat this command");
        }
        givenUp.addAll(missing);
    }

    /// Returns whether the node has stopped replicating a directory, as it does when a mount has changed.
    boolean isHalted() throws IOException {
        return client.status().deletionsHalted() != null;
    }

    /// Returns the entries that the local directory would add to the cluster's directory, see [LocalEntries].
    List<Path> onlyHere(Places.Mount place) throws IOException {
        return new LocalEntries(client, place.directory()).below(name(place), Integer.MAX_VALUE);
    }

    /// Asks the user for consent if the local directory would add entries to the cluster's directory. They may be
    /// the defaults of a package, which were deleted on the other servers.
    ///
    /// @throws IOException if the user does not agree, or cannot be asked
    void requireWanted(Places.Mount place) throws IOException {
        List<Path> own = new LocalEntries(client, place.directory()).below(name(place), NAMED_MAX + 1);
        if (own.isEmpty()) {
            return;
        }
        LogFormat.tell("the cluster already has the directory " + name(place) + ", but these files and directories"
                + " exist only on this server:");
        own.stream()
                .limit(NAMED_MAX)
                .map(path ->
                        Escaped.of(Bytes.utf8(place.directory().resolve(path).toString())))
                .forEach(path -> System.err.println("  " + path));
        if (own.size() > NAMED_MAX) {
            System.err.println("  and more");
        }
        if (!Consent.canAsk() || !Consent.ask("Replicate them to all servers?")) {
            throw new IOException("nothing was changed. Add --ours to replicate these files, or --theirs to move them"
                    + " to a backup directory");
        }
    }

    /// Tells the node to accept and replicate the directory that is currently mounted at the mount point.
    void accept(Places.Mount place) throws IOException, InterruptedException {
        // This call also waits until the node has scanned the folder. The node can accept the new mount only
        // after a scan has detected it.
        requireComplete(place, List.of(place.point()));
        client.post("/v1/disks/" + PathArgument.encode(name(place)), new RequestBodies.Empty(), SYNC_MAX)
                .as(Responses.Done.class);
        Polling.every(ASK_AGAIN).atMost(BACKOFF_MAX).until(() -> client.status().toPlace() == 0);
        settle().unsettled().forEach(line -> LogFormat.tell("not in sync yet: " + line));
    }

    private static String name(Places.Mount place) {
        return Escaped.of(Bytes.utf8(place.folder().relativize(place.point()).toString()));
    }
}
