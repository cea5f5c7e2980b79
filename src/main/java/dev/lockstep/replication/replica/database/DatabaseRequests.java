package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderTrees;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Refuses a request such as a restore if it would replace or delete a database that is in use on a server that
/// responds. The application would otherwise continue in a fork, and take the name back. Only the control loop uses
/// this class.
final class DatabaseRequests {
    private final FolderTrees trees;
    private final ContentStore contents;
    private final ClusterLink cluster;
    private final Executor loop;

    DatabaseRequests(FolderTrees trees, ContentStore contents, ClusterLink cluster, Executor loop) {
        this.trees = trees;
        this.contents = contents;
        this.cluster = cluster;
        this.loop = loop;
    }

    /// Runs the request, or completes `decided` with a refusal.
    void unlessInUse(Change change, CompletableFuture<Optional<Outcome>> decided, Runnable request) {
        Optional<EntryId> id = switch (change.first()) {
            case Change.Put put -> put.entry();
            case Change.Delete delete -> Optional.of(delete.entry());
            default -> Optional.empty();
        };
        Entry entry = id.map(trees.catalog()::entry)
                .filter(one -> !one.isConflictCopy() && DatabaseFiles.mayBeDatabase(one.content()))
                .orElse(null);
        HistoryRecord latest = entry == null
                ? null
                : trees.catalog().read(view -> view.latest(entry)).orElse(null);
        boolean isImage = latest != null && latest.isDatabase();
        if (entry == null || !(isImage || hasHeader(entry))) {
            request.run();
            return;
        }
        CompletableFuture<Optional<String>> refusal = latest != null && latest.isDatabaseInUse()
                ? whileInUse(latest.by().node())
                : CompletableFuture.completedFuture(Optional.empty());
        var _ = refusal.thenCombine(whileOpen(entry.id(), isImage), (first, second) -> first.or(() -> second))
                .thenAccept(why -> loop.execute(() -> why.ifPresentOrElse(
                        reason -> decided.complete(Optional.of(new Outcome.Refused(reason))), request)));
    }

    private boolean hasHeader(Entry entry) {
        IndexRecord record = trees.index().main(entry.id());
        RelativePath path = record == null ? null : trees.index().path(record);
        return path != null
                && !trees.disk().rules().isPlain(path)
                && Io.orElse(new DatabaseFiles(trees.disk().root(), path)::exists, false);
    }

    /// A program that connects for each request is known only from the mark of its last image.
    private CompletableFuture<Optional<String>> whileInUse(NodeId writer) {
        String reason = "the database is in use on " + writer.value()
                + "; stop its application, wait ten seconds, and try again";
        return (writer.equals(cluster.node())
                        ? CompletableFuture.completedFuture(null)
                        : cluster.peers().probe(writer))
                .handle((_, silent) -> Optional.of(reason).filter(_ -> silent == null));
    }

    /// @param isImage false for a file that is only ever replaced as a whole, which its readers expect
    private CompletableFuture<Optional<String>> whileOpen(EntryId id, boolean isImage) {
        CompletableFuture<List<NodeId>> servers =
                Io.orElse(() -> contents.inFolder().isOpenDatabase(id, isImage), false)
                        ? CompletableFuture.completedFuture(List.of(cluster.node()))
                        : cluster.peers().whereOpen(id, isImage);
        return servers.thenApply(all -> all.stream()
                .findFirst()
                .map(node -> "the database is in use on " + node.value()
                        + "; stop the program that has it open, and try again"));
    }
}
