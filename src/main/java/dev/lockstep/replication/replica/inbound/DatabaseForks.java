package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.scan.observed.Subtree;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Decides which side keeps the name after two servers have written to one SQLite database. The first commit wins,
/// and the other database becomes a *fork*. Only the control loop uses this class.
///
/// A fork has a *claim* if its application has written after this node saw the winner's latest image, and the winner
/// has at most five minutes of work that the fork lacks. The two are then exchanged, once the winner is no longer in
/// use or its server does not respond. Two applications that keep running are therefore never exchanged.
public final class DatabaseForks {
    private static final long DISPLACED_MILLIS_MAX = 300_000;
    /// A closed fork is kept for this long after its last write, because its application may still make a claim.
    private static final long KEPT_MILLIS = 60_000;
    /// A node that restarts within this time keeps its databases.
    private static final long SILENT_MILLIS = 30_000;

    private final FolderTrees trees;
    private final ClusterLink cluster;
    private final InstantSource clock;
    private final Map<Inode, Winner> winners = new TreeMap<>();

    /// What this node knows about the entry that a live database differs from.
    private static final class Winner {
        private final Revision revision;
        private final long seenMillis;
        private long answeredMillis;
        private CompletableFuture<?> probe = CompletableFuture.completedFuture(null);
        private long syncedMillis;

        private Winner(Revision revision, long seenMillis) {
            this.revision = revision;
            this.seenMillis = seenMillis;
        }
    }

    public DatabaseForks(FolderTrees trees, ClusterLink cluster, InstantSource clock) {
        this.trees = trees;
        this.cluster = cluster;
        this.clock = clock;
    }

    public boolean mayDisplace(Item database, Entry entry) {
        Winner winner = winner(database, entry);
        return claimed(database, entry, winner)
                .filter(latest -> !latest.isDatabaseInUse()
                        || latest.by().node().equals(cluster.node())
                        || isSilent(latest.by().node(), winner))
                .isPresent();
    }

    /// Returns whether a fork must not be overwritten with the entry yet, even if it is closed.
    public boolean isKept(Item fork, Entry entry) {
        Winner winner = winner(fork, entry);
        return claimed(fork, entry, winner).isPresent()
                || (winner.syncedMillis < writtenMillis(fork)
                        && Math.abs(clock.millis() - writtenMillis(fork)) < KEPT_MILLIS);
    }

    /// Lets the closed forks without a claim be overwritten, because `sync` is waiting for the subtree.
    public void release(Subtree subtree) {
        winners.forEach((file, winner) -> {
            Item item = trees.observation().item(file);
            RelativePath path = item == null ? null : trees.locations().path(item.diskName());
            winner.syncedMillis = path != null && subtree.contains(path) ? clock.millis() : winner.syncedMillis;
        });
    }

    /// Runs a request such as a restore, unless it would replace or delete a database that is in use on a server
    /// that responds. The application would otherwise continue in a fork.
    public void unlessInUse(
            Change change, Executor loop, CompletableFuture<Optional<Outcome>> decided, Runnable request) {
        Optional<EntryId> id = switch (change.first()) {
            case Change.Put put -> put.entry();
            case Change.Delete delete -> Optional.of(delete.entry());
            default -> Optional.empty();
        };
        NodeId writer = id.filter(_ -> !trees.index().databases().all().isEmpty())
                .flatMap(entry -> trees.catalog()
                        .read(view -> Optional.ofNullable(view.entry(entry))
                                .filter(one -> !one.isConflictCopy())
                                .flatMap(view::latest)))
                .filter(HistoryRecord::isDatabaseInUse)
                .map(latest -> latest.by().node())
                .orElse(null);
        if (writer == null) {
            request.run();
            return;
        }
        Outcome refused = new Outcome.Refused("the database is in use on " + writer.value()
                + "; stop its application, wait ten seconds, and try again");
        var _ = (writer.equals(cluster.node())
                        ? CompletableFuture.completedFuture(null)
                        : cluster.peers().probe(writer))
                .whenComplete((_, silent) ->
                        loop.execute(silent != null ? request : () -> decided.complete(Optional.of(refused))));
    }

    private Winner winner(Item database, Entry entry) {
        Winner known = winners.get(database.inode());
        if (known == null) {
            winners.keySet().removeIf(file -> !trees.index().databases().contains(file));
        }
        Winner winner = known != null && known.revision.equals(entry.revision())
                ? known
                : new Winner(entry.revision(), clock.millis());
        winner.syncedMillis = known == null ? 0 : known.syncedMillis;
        winners.put(database.inode(), winner);
        return winner;
    }

    /// Returns the winner's latest version if the database is a fork with a claim.
    private Optional<HistoryRecord> claimed(Item database, Entry entry, Winner winner) {
        return trees.index()
                .databases()
                .fork(trees.index().record(database.inode()))
                .filter(_ -> writtenMillis(database) > winner.seenMillis)
                .flatMap(fork -> trees.catalog()
                        .read(view -> Optional.ofNullable(view.entry(fork.copy()))
                                .filter(copy ->
                                        copy.isConflictCopy() && copy.revision().equals(fork.revision()))
                                .flatMap(_ -> view.latest(entry))
                                .filter(latest ->
                                        latest.by().clockMillis() - fork.divergedMillis() <= DISPLACED_MILLIS_MAX)));
    }

    private boolean isSilent(NodeId node, Winner winner) {
        boolean hasFailed = winner.probe.isCompletedExceptionally();
        if (winner.probe.isDone()) {
            winner.answeredMillis = hasFailed ? winner.answeredMillis : clock.millis();
            winner.probe = cluster.peers().probe(node);
        }
        return hasFailed && clock.millis() - winner.answeredMillis > SILENT_MILLIS;
    }

    private static long writtenMillis(Item database) {
        return TimeUnit.NANOSECONDS.toMillis(database.attributes().mtimeNanos());
    }
}
