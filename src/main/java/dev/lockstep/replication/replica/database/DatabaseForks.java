package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.KindMerge;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.scan.observed.Subtree;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which side keeps the name after two servers have written to one SQLite database. The first commit wins,
/// and the other database becomes a *fork*. Only the control loop uses this class.
///
/// A fork has a *claim* if its application has written after this node saw the winner's latest image, and the winner
/// has at most five minutes of work that the fork lacks. The two are then exchanged, once the winner is no longer in
/// use or its server does not respond. Two applications that keep running are therefore never exchanged.
final class DatabaseForks {
    private static final long DISPLACED_MILLIS_MAX = 300_000;
    /// A closed fork is kept for this long after its last write, because its application may still make a claim.
    private static final long KEPT_MILLIS = 60_000;
    /// A node that restarts within this time keeps its databases.
    private static final long SILENT_MILLIS = 30_000;

    private final FolderTrees trees;
    private final LiveDatabases live;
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

    DatabaseForks(FolderTrees trees, LiveDatabases live, ClusterLink cluster, InstantSource clock) {
        this.live = live;
        this.trees = trees;
        this.cluster = cluster;
        this.clock = clock;
    }

    /// See [KindMerge#merge]. A database changes without getting a new image, and stays at its entry after it has
    /// lost a conflict.
    KindMerge.Merge merge(Catalog.View catalog, IndexRecord recorded, Item item, Entry entry) {
        IndexRecord base = recorded.of(LiveDatabases.kindOf(recorded));
        if (item.content().equals(entry.content())) {
            // Committing the image again deletes the companions that an older release has replicated.
            LiveDatabase one = live.of(item.inode());
            boolean isCaptured = one != null && item.content().equals(one.image);
            return isCaptured && hasCompanions(catalog, entry)
                    ? new KindMerge.Merge.Again()
                    : new KindMerge.Merge.From(base);
        }
        boolean isEdited = !item.content().equals(base.content());
        boolean displaces = mayDisplace(item, entry);
        Entry copy = LiveDatabases.forkOf(base)
                .flatMap(fork -> copyOf(catalog, fork))
                .orElse(null);
        if (copy != null && (isEdited || displaces)) {
            return new KindMerge.Merge.IntoCopy(copy, displaces);
        }
        return new KindMerge.Merge.From(
                isEdited || !item.attributes().equals(base.attributes())
                        ? base
                        : base.seen(item.stamp(), item.isSettled())
                                .openBy(item.isOpen() ? Writer.MIDWAY : Writer.NONE));
    }

    /// Returns whether an older release has replicated companions of this entry as separate files. The neighbours
    /// of an empty file are never its companions.
    static boolean hasCompanions(Catalog.View catalog, Entry database) {
        return database.content() instanceof Content.File file
                && file.sizeBytes() > 0
                && CompanionFile.namesBeside(database.name()).stream()
                        .map(name -> catalog.child(database.parent(), name))
                        .anyMatch(one -> one != null && one.content() instanceof Content.File);
    }

    /// Returns the conflict copy that receives the images of a fork, unless somebody has changed it.
    private static Optional<Entry> copyOf(Catalog.View catalog, FileKind.Fork fork) {
        return Optional.ofNullable(catalog.entry(fork.copy()))
                .filter(copy -> copy.isConflictCopy() && copy.revision().equals(fork.revision()));
    }

    /// See [Handling#keptAfter]. A database whose image has gone to a conflict copy stays at its entry, so that the
    /// file is not renamed.
    Optional<IndexRecord> keptAfter(IndexRecord agreed, Outcome outcome) {
        IndexRecord before = trees.index().record(agreed.inode());
        Optional<FileKind.Fork> fork = LiveDatabases.forkOf(before);
        Entry winner = trees.catalog().<@Nullable Entry>read(view -> {
            Entry copy = outcome instanceof Outcome.Copied copied ? view.entry(copied.copy()) : null;
            Entry own = view.entry(agreed.id());
            return own != null || copy == null
                    ? own
                    : view.child(copy.parent(), agreed.diskName().name());
        });
        Optional<FileKind.Fork> next = switch (outcome) {
            case Outcome.Copied(EntryId copy, Revision revision)
            when winner != null && !winner.content().isDirectory() ->
                Optional.of(new FileKind.Fork(
                        copy,
                        revision,
                        fork.map(FileKind.Fork::divergedMillis).orElseGet(() -> divergedMillis(winner, before))));
            case Outcome.Accepted(EntryId entry, Revision revision)
            when !entry.equals(agreed.id()) ->
                fork.map(one -> new FileKind.Fork(entry, revision, one.divergedMillis()));
            case Outcome.Copied _, Outcome.Accepted _, Outcome.Overruled _, Outcome.Refused _ -> Optional.empty();
        };
        if (next.isEmpty()) {
            boolean isRejected = outcome instanceof Outcome.Overruled || outcome instanceof Outcome.Refused;
            return Optional.ofNullable(before).filter(_ -> isRejected && fork.isPresent());
        }
        trees.incoming().changed(next.get().copy());
        return Optional.of(agreed.being(winner == null ? agreed.id() : winner.id(), Revision.NONE, false)
                .of(LiveDatabases.kindOf(agreed).forked(next)));
    }

    /// Returns when the base was superseded. If the history no longer has the base, an earlier time is returned.
    private long divergedMillis(Entry winner, @Nullable IndexRecord base) {
        return trees
                .catalog()
                .read(view -> view.history(
                        Objects.requireNonNullElse(view.path(winner.id()), RelativePath.ROOT), Integer.MAX_VALUE))
                .stream()
                .filter(one -> one.entry().equals(winner.id()))
                .flatMap(one -> base == null
                        ? Stream.of(one.by().clockMillis())
                        : one
                                .superseded()
                                .filter(_ -> one.revision().equals(base.revision()))
                                .map(HistoryRecord.Superseded::clockMillis)
                                .stream())
                .min(Long::compare)
                .orElse(
                        base == null
                                ? 0
                                : TimeUnit.NANOSECONDS.toMillis(
                                        base.attributes().mtimeNanos()));
    }

    private boolean mayDisplace(Item database, Entry entry) {
        Winner winner = winner(database, entry);
        return claimed(database, entry, winner)
                .filter(latest -> !latest.isDatabaseInUse()
                        || latest.by().node().equals(cluster.node())
                        || isSilent(latest.by().node(), winner))
                .isPresent();
    }

    /// Returns whether a fork must not be overwritten with the entry yet, even if it is closed.
    boolean isKept(Item fork, Entry entry) {
        Winner winner = winner(fork, entry);
        return claimed(fork, entry, winner).isPresent()
                || (winner.syncedMillis < writtenMillis(fork)
                        && Math.abs(clock.millis() - writtenMillis(fork)) < KEPT_MILLIS);
    }

    /// Lets the closed forks without a claim be overwritten, because `sync` is waiting for the subtree.
    void release(Subtree subtree) {
        winners.forEach((file, winner) -> {
            Item item = trees.observation().item(file);
            RelativePath path = item == null ? null : trees.locations().path(item.diskName());
            winner.syncedMillis = path != null && subtree.contains(path) ? clock.millis() : winner.syncedMillis;
        });
    }

    private Winner winner(Item database, Entry entry) {
        Winner known = winners.get(database.inode());
        if (known == null) {
            winners.keySet().removeIf(file -> live.of(file) == null);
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
        return LiveDatabases.forkOf(trees.index().record(database.inode()))
                .filter(_ -> writtenMillis(database) > winner.seenMillis)
                .flatMap(fork -> trees.catalog()
                        .read(view -> copyOf(view, fork)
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
