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

/// Ends the replication of ignored paths. Every node keeps its files, and no longer synchronizes them.
public final class Forgetter {
    private static final long RETRY_MILLIS = 50;
    /// Changes that wait for their decision at a time.
    private static final int CHANGES_MAX = 512;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final FolderReplica replica;

    public Forgetter(Catalog catalog, ReadPoint readPoint, FolderReplica replica) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.replica = replica;
    }

    /// @return the number of entries that are no longer replicated
    /// @throws IOException if the path does not exist, no rule ignores it, or the cluster does not decide in time
    public long forget(RelativePath path, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        if (readPoint.linearizable().isEmpty()) {
            throw new IOException("no quorum; nothing was done");
        }
        Entry top = catalog.read(view -> view.find(path))
                .orElseThrow(() -> new IOException("nothing that is replicated is at " + path));
        if (!replica.isIgnored(path, top.content().isDirectory())) {
            throw new IOException("no rule in .lockstepignore names " + path + ": it would be replicated again");
        }
        long forgotten = 0;
        for (Optional<ReleaseCursor> cursor = open(path); cursor.isPresent(); cursor = open(path)) {
            for (List<Change> changes = next(cursor.get()); !changes.isEmpty(); changes = next(cursor.get())) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("not all was decided in time; call it again");
                }
                forgotten += propose(path, changes, deadline);
            }
            Thread.sleep(RETRY_MILLIS);
        }
        return forgotten;
    }

    /// @return empty if nothing is left to release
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
                throw new IOException("not decided in time; it may still take effect", late);
            } catch (IOException failed) {
                throw new IOException("could not be proposed", failed);
            }
        }
        return accepted;
    }

    private static Optional<Content.File> rules(Catalog.View view) {
        Entry rules = view.child(EntryId.ROOT, Change.Release.RULES_FILE);
        return rules != null && rules.content() instanceof Content.File file ? Optional.of(file) : Optional.empty();
    }
}
