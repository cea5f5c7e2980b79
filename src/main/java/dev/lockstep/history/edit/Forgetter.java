package dev.lockstep.history.edit;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.replication.replica.FolderReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/// Implements `lockstep forget`, which stops the replication of ignored paths. Every node keeps its copies of the
/// files.
public final class Forgetter {
    private static final long RETRY_MILLIS = 50;
    /// The maximum number of changes that may be pending at the same time.
    private static final int CHANGES_MAX = 512;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final FolderReplica replica;

    public Forgetter(Catalog catalog, ReadPoint readPoint, FolderReplica replica) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.replica = replica;
    }

    /// @return the number of entries that were removed from replication
    /// @throws IOException if the path does not exist, if no ignore rule matches the path, or if the cluster does
    ///     not respond in time
    public long forget(RelativePath path, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        if (readPoint.linearizable().isEmpty()) {
            throw new IOException("no quorum; nothing was done");
        }
        Entry top = catalog.find(path)
                .orElseThrow(() -> new IOException("there is no replicated file or directory at " + path));
        if (!replica.isIgnored(path, top.content().isDirectory())) {
            throw new IOException("no rule in .lockstepignore matches " + path
                    + ", so the path would be replicated again: add a rule first");
        }
        long forgotten = 0;
        for (Optional<ReleaseCursor> cursor = open(path); cursor.isPresent(); cursor = open(path)) {
            for (List<Change> changes = next(cursor.get()); !changes.isEmpty(); changes = next(cursor.get())) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "timed out before all files were removed from replication; run the command again");
                }
                forgotten += propose(path, changes, deadline);
            }
            Thread.sleep(RETRY_MILLIS);
        }
        return forgotten;
    }

    /// @return a cursor over the entries at and below the path, or empty if no entry is left to remove from
    ///     replication
    private Optional<ReleaseCursor> open(RelativePath path) {
        return catalog.read(
                view -> rules(view).flatMap(_ -> view.find(path)).map(top -> new ReleaseCursor(top.id(), path)));
    }

    private List<Change> next(ReleaseCursor cursor) {
        return catalog.walk(view ->
                rules(view).map(file -> cursor.next(view, file, CHANGES_MAX)).orElse(List.of()));
    }

    private long propose(RelativePath path, List<Change> changes, long deadline)
            throws IOException, InterruptedException {
        List<CompletableFuture<Optional<Outcome>>> proposals = changes.stream()
                .map(change -> replica.propose(List.of(path), change, Optional.empty(), ""))
                .toList();
        long accepted = 0;
        for (CompletableFuture<Optional<Outcome>> proposal : proposals) {
            try {
                Optional<Outcome> outcome = Futures.get(proposal, Polling.left(deadline));
                accepted += outcome.filter(Outcome.Accepted.class::isInstance).isPresent() ? 1 : 0;
            } catch (TimeoutException late) {
                throw new IOException(
                        "the cluster did not confirm the change in time; the change may still take effect", late);
            } catch (IOException failed) {
                throw new IOException("the change could not be proposed to the cluster", failed);
            }
        }
        return accepted;
    }

    private static Optional<Content.File> rules(Catalog.View view) {
        Entry rules = view.child(EntryId.ROOT, Change.Release.RULES_FILE);
        return rules != null && rules.content() instanceof Content.File file ? Optional.of(file) : Optional.empty();
    }
}
