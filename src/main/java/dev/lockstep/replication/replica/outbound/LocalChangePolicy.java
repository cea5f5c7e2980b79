package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.UnheldContents;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.core.UndoneCodec;
import dev.lockstep.replication.scan.compare.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reverts local changes, or lets them overwrite the cluster's files, depending on the [Precedence]. This happens
/// while a node joins with `--ours` or `--theirs`, and at all times on a reader. Only the control loop uses this
/// class.
///
/// A reader is a Raft learner that writes every commit to its folder and never votes. A cluster has at most 25
/// readers. The files of a reader stay writable, but local changes are reverted unless the reader joined with
/// `--writes`. `ReaderGate` refuses a reader's other proposals.
///
/// To revert a change, this class makes up an outcome locally instead of proposing the change. The folder index
/// records the changed file as an outdated revision, or as a revision of a deleted entry. Reconciliation then
/// makes the folder match the catalog. Before that, the changed file is copied to [UndoneFiles], and
/// [UndoneSender] gets a history record to send. The change stays in the folder as long as that copy cannot be
/// made.
public final class LocalChangePolicy implements TurnTaker {
    /// Reverted new files get temporary entry ids above this value. No catalog uses such ids.
    private static final long NO_ENTRY = 1L << 62;

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(LocalChangePolicy.class);

    private final FolderTrees trees;
    private final UndoneFiles undone;
    private final UnheldContents lost;
    private final Background background;
    private final LongSupplier clock;
    /// The changes that could not be reverted because saving a copy failed, oldest first. They are counted as
    /// pending changes, so backpressure on the scan limits the size of this queue.
    private final Deque<Failed> failed = new ArrayDeque<>();

    private volatile Precedence precedence = Precedence.LOG;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private long lastId = NO_ENTRY;

    /// Receives the result of [#undo].
    interface Undone {
        /// @param outcome empty if the change was not reverted and has to be scanned again
        void decided(Step.ProposedChange proposed, Optional<Outcome> outcome);
    }

    private enum Keeping {
        DONE,
        /// A file has changed since it was scanned.
        CHANGED,
        FAILED
    }

    private record Failed(long retryAtNanos, Runnable withdraw) {}

    public LocalChangePolicy(
            FolderTrees trees, UndoneFiles undone, UnheldContents lost, Background background, LongSupplier clock) {
        this.trees = trees;
        this.undone = undone;
        this.lost = lost;
        this.background = background;
        this.clock = clock;
    }

    /// Sets the precedence for all following changes. Thread-safe.
    public void prefer(Precedence now) {
        precedence = now;
    }

    public boolean followsLogOrder() {
        return precedence == Precedence.LOG;
    }

    public boolean isUndoing() {
        return precedence == Precedence.THEIRS;
    }

    /// Rewrites a change so that it overwrites the catalog's version instead of causing a conflict. This
    /// happens in two cases. With [Precedence#OURS], the creation of a file is proposed as an edit of the
    /// catalog entry with the same name. With any other precedence, a file that was written on this node
    /// overwrites a catalog entry if no server has that entry's content any more.
    Step.ProposedChange overTheirs(Step.ProposedChange proposed) {
        Entry theirs = precedence == Precedence.OURS ? namesake(proposed) : lostAt(proposed);
        return theirs != null && proposed.change().first() instanceof Change.Put put
                ? new Step.ProposedChange(
                        new Change.Put(
                                put.entryPath(),
                                Optional.of(theirs.id()),
                                theirs.revision(),
                                put.content(),
                                put.attributes()),
                        List.of(proposed.agreed().getFirst().being(theirs.id(), theirs.revision(), false)))
                : proposed;
    }

    private @Nullable Entry lostAt(Step.ProposedChange proposed) {
        if (lost.isEmpty()
                || !(proposed.change().first() instanceof Change.Put put)
                || put.content().isDirectory()) {
            return null;
        }
        Entry entry = put.entry().isPresent()
                ? trees.catalog().read(view -> view.entry(put.entry().get()))
                : namesake(proposed);
        return entry != null && lost.contains(entry.content()) ? entry : null;
    }

    /// For a new local file, returns the catalog entry with the same path, provided that the entry is not in the
    /// folder yet. Returns null if there is no such entry, or if the file or the entry is a directory.
    private @Nullable Entry namesake(Step.ProposedChange proposed) {
        if (!(proposed.change().first() instanceof Change.Put put)
                || put.entry().isPresent()
                || put.content().isDirectory()) {
            return null;
        }
        return trees.catalog()
                .find(put.entryPath().path())
                .filter(entry -> !entry.content().isDirectory() && trees.index().main(entry.id()) == null)
                .orElse(null);
    }

    /// Reverts a group of changes. A worker first saves copies of the changed files. Afterwards, `then` receives
    /// an outcome for each change, in order.
    void undo(List<Step.ProposedChange> group, Undone then) {
        List<UndoneFiles.Written> written =
                group.stream().flatMap(proposed -> version(proposed).stream()).toList();
        if (written.isEmpty()) {
            // No file has to be saved before reverting, so do not wait for a worker. Reverting these changes
            // may free names, so it has to happen before later changes that reuse the names are reverted.
            background.loop().execute(() -> decide(group, Keeping.DONE, then));
        } else {
            background.run(() -> keep(written), keeping -> decide(group, keeping, then));
        }
    }

    /// Reverts a group of changes like [#undo], but without saving copies of the changed files. Use this for
    /// files whose content the cluster already had.
    void drop(List<Step.ProposedChange> group, Undone then) {
        background
                .loop()
                .execute(() -> group.forEach(proposed -> then.decided(proposed, Optional.of(outcome(proposed)))));
    }

    /// Returns the version of a file or symlink that a change has written. Returns empty for any other kind of
    /// change.
    private Optional<UndoneFiles.Written> version(Step.ProposedChange proposed) {
        if (!(proposed.change().first() instanceof Change.Put put)
                || put.content().isDirectory()) {
            return Optional.empty();
        }
        IndexRecord file = proposed.agreed().getFirst();
        RelativePath path = Objects.requireNonNullElse(
                trees.locations().path(file.diskName()), put.entryPath().path());
        IndexRecord before = put.entry().map(trees.index()::main).orElse(null);
        Content held = before == null ? null : before.content();
        boolean isCommitted = before != null && before.revision().logIndex() > 0;
        Content live = put.entry()
                .map(id -> trees.catalog().entry(id))
                .map(Entry::content)
                .orElse(null);
        RelativePath historyPath = trees.catalog().read(view -> pathInCatalog(view, put.entryPath()));
        return Optional.of(
                new UndoneFiles.Written(path, historyPath, file, isCommitted ? held : live, isCommitted ? null : held));
    }

    /// Returns the file's path, using the directory names from the catalog. The names on disk may differ if a
    /// program has renamed a parent directory, but that rename is reverted too.
    private static RelativePath pathInCatalog(Catalog.View view, EntryPath observed) {
        RelativePath path = RelativePath.ROOT;
        for (EntryPath.Ancestor directory : observed.ancestors()) {
            RelativePath agreed = directory.isKnown() ? view.path(directory.id()) : null;
            path = agreed == null ? path.child(directory.name()) : agreed;
        }
        return path.child(observed.name());
    }

    /// Saves copies of the changed files in the node's state directory. Runs on a worker.
    private Keeping keep(List<UndoneFiles.Written> versions) {
        try {
            for (UndoneFiles.Written version : versions) {
                if (!undone.keep(version, UndoneCodec.encode(version))) {
                    return Keeping.CHANGED;
                }
            }
            return Keeping.DONE;
        } catch (IOException notKept) {
            warn(notKept);
            return Keeping.FAILED;
        }
    }

    private void decide(List<Step.ProposedChange> group, Keeping keeping, Undone then) {
        Runnable withdraw = () -> group.forEach(proposed -> then.decided(proposed, Optional.empty()));
        switch (keeping) {
            case CHANGED -> withdraw.run();
            case FAILED -> failed.addLast(new Failed(clock.getAsLong() + RETRY.toNanos(), withdraw));
            case DONE ->
                group.forEach(proposed -> {
                    undone.use()
                            .undid(
                                    proposed.change().first() instanceof Change.Put put
                                                    && !put.content().isDirectory()
                                            ? put.entryPath().path()
                                            : null);
                    then.decided(proposed, Optional.of(outcome(proposed)));
                });
        }
    }

    @Override
    public void step(long nowNanos) {
        while (restNanos(nowNanos) == 0) {
            failed.removeFirst().withdraw().run();
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return failed.isEmpty() ? NEVER : Math.max(0, failed.getFirst().retryAtNanos() - nowNanos);
    }

    private void warn(IOException cause) {
        if (!hasWarned.getAndSet(true)) {
            log.atWarn()
                    .addKeyValue("cause", cause.getMessage())
                    .log("cannot save a copy of a local change; the change is not reverted until the copy succeeds");
        }
    }

    private Outcome outcome(Step.ProposedChange proposed) {
        if (!(proposed.change().first() instanceof Change.Put put)) {
            return new Outcome.Overruled("undone");
        }
        return put.entry()
                .or(() -> Optional.ofNullable(namesake(proposed)).map(Entry::id))
                .map(entry -> new Outcome.Accepted(entry, Revision.NONE))
                .orElseGet(() -> new Outcome.Accepted(unusedId(), Revision.OUTDATED));
    }

    private EntryId unusedId() {
        do {
            lastId++;
        } while (!trees.index().of(new EntryId(lastId)).isEmpty());
        return new EntryId(lastId);
    }
}
