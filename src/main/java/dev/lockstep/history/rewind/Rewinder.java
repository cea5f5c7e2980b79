package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.history.edit.ContentPreparation;
import dev.lockstep.history.edit.Edits;
import dev.lockstep.history.edit.Prepared;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.DirectoryDeletion;
import dev.lockstep.history.query.ImageChoice;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.history.query.SavedMark;
import dev.lockstep.history.rewind.RewindPlan.Fate;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Returns a directory or the whole folder to an earlier point in time, by proposing ordinary new revisions.
/// Thread-safe; the methods block.
///
/// [CatalogAsOf] reconstructs the earlier tree, as far back as the journal reaches. [RewindSelection] picks the
/// entries that differ, and [Rewind] orders their changes. [RewindRules] computes each change from three trees:
/// the earlier tree, the tree when the rewind was planned, and the current tree. Up to 768 changes are proposed
/// at a time, and each takes effect only if the affected entry is unchanged.
///
/// A rewind is therefore not atomic, but it can be repeated after an interruption. It skips entries that somebody
/// else changes in the meantime, and entries whose old content no reachable server has. A node runs only one
/// rewind at a time.
public final class Rewinder {
    /// The file in which `lockstep mark` stores named points in time. A rewind of the folder does not change this
    /// file.
    static final RelativePath MARKS = RelativePath.of(SavedMark.FILE);

    /// The maximum number of pending changes of a rewind. The limit leaves capacity for other proposals.
    private static final int STEPS_MAX = 768;

    private static final int STEPS_MIN = 4;
    /// How long to keep retrying without progress, if applications or users keep changing the files that are
    /// being rewound.
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration DECISION = Duration.ofSeconds(30);
    private static final Duration TIME_PER_MEBIBYTE = Duration.ofSeconds(1);
    private static final long RETRY_MILLIS = 20;
    private static final long PROGRESS_SECONDS = 5;
    private static final Logger log = LoggerFactory.getLogger(Rewinder.class);

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final ContentSearch search;
    private final ContentStore store;
    private final FolderReplica replica;
    private final ContentPreparation contents;
    private final Workspace workspace;
    private final Semaphore running = new Semaphore(1);

    /// The entries that the last preview has selected, so that the confirmed rewind need not select them again.
    /// Guarded by `running`.
    private final SpillingSet<EntryId> entries;

    /// Like `entries`, for the deleted files.
    private final SpillingSet<EntryId> files;

    private Optional<Wish> previewed = Optional.empty();

    public Rewinder(
            Catalog catalog,
            ReadPoint readPoint,
            ContentSearch search,
            FolderReplica replica,
            Edits edits,
            Workspace workspace) {
        this.workspace = workspace;
        this.entries = workspace.set(Codec.ENTRY, Workspace.SCOPE_MEMORY_MAX);
        this.files = workspace.set(Codec.ENTRY, Workspace.SCOPE_MEMORY_MAX);
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.search = search;
        this.store = edits.store();
        this.replica = replica;
        this.contents = edits.contents();
    }

    /// A request for a rewind.
    ///
    /// @param to the log index to return to
    /// @param now the log index at which the preview of the rewind was computed. Changes after this index are
    ///     kept. If empty, the current log index is used
    /// @param node if not null, only entries that this node changed are rewound, and only if no other node
    ///     changed them later
    /// @param keepsNew whether to keep the entries that were created after `to`
    /// @param deletion if not null, only the entries that this deletion has removed are restored
    /// @param only if not null, only these changes of `node` are undone. This replaces the selection by `path`
    public record Wish(
            RelativePath path,
            long to,
            OptionalLong now,
            @Nullable NodeId node,
            boolean keepsNew,
            @Nullable DirectoryDeletion deletion,
            @Nullable Predicate<JournalLine> only) {
        public Wish {
            if (only != null && node == null) {
                throw new IllegalArgumentException(
                        "to undo only one kind of change, also specify the node that made it");
            }
        }

        boolean isDeletedOnly() {
            return deletion != null;
        }

        private Wish plannedAt(long logIndex) {
            return new Wish(path, to, OptionalLong.of(logIndex), node, keepsNew, deletion, only);
        }

        /// Reconstructs the tree to return to. Changes after `now` are taken out too, as in the tree of the
        /// preview.
        CatalogAsOf past(Catalog.View view, Workspace.Scope scope) {
            if (deletion != null && only == null) {
                return view.before(to, node, deletion::isUndoneByRestore, scope);
            }
            return only == null
                    ? view.before(to, node, scope)
                    : view.before(to, node, only.or(line -> line.logIndex() > now.orElse(Long.MAX_VALUE)), scope);
        }
    }

    @FunctionalInterface
    public interface Progress {
        /// @throws IOException to abort the rewind
        void made(int done, int of) throws IOException;
    }

    /// @param page the files to list in the plan, or null for a few examples of each kind
    public RewindResult plan(Wish wish, RewindPlan.@Nullable Page page) throws IOException, InterruptedException {
        return with(wish, (past, images, planned, now) -> {
            RewindSelection selection = new RewindSelection(wish, page, past, images, planned, replica::isIgnored);
            LostContents lost = new LostContents(selection.count());
            previewed = Optional.empty();
            select(selection, lost::add);
            // Images can be pruned at any time, so the rewind chooses them again and reports its own choice.
            previewed = Optional.of(wish.plannedAt(now))
                    .filter(_ -> selection.count().images().isEmpty());
            lost.check();
            if (selected() == 0 && !wish.path().isRoot() && isUnknown(wish.path(), past, planned)) {
                return new RewindResult.Missing("no history was found for " + wish.path());
            }
            return new RewindResult.Planned(selection.count().plan(wish.to(), now, last(planned, wish.to())));
        });
    }

    private void select(RewindSelection selection, RewindSelection.Needed needed) throws IOException {
        entries.clear();
        files.clear();
        selection.select(entries::add, files::add, needed);
    }

    private int selected() {
        return Math.toIntExact(entries.size() + files.size());
    }

    private static boolean isUnknown(RelativePath path, CatalogAsOf past, Catalog.View planned) {
        return past.view().find(path).isEmpty() && planned.find(path).isEmpty();
    }

    private static Optional<JournalLine> last(Catalog.View view, long logIndex) {
        // Search backwards, because some commits have no journal records.
        for (long since = logIndex - 1; since >= Math.max(view.oldestMoment(), logIndex - 100); since--) {
            List<JournalLine> lines = view.journal(since, 1);
            if (!lines.isEmpty() && lines.getFirst().logIndex() <= logIndex) {
                return Optional.of(lines.getLast());
            }
        }
        return Optional.empty();
    }

    /// Performs a rewind. Changes that other users make in the meantime are kept.
    public RewindResult make(Wish wish, String person, Progress progress) throws IOException, InterruptedException {
        return with(wish, (past, images, planned, now) -> {
            RewindSelection selection = new RewindSelection(wish, null, past, images, planned, replica::isIgnored);
            boolean isSelected = wish.only() == null && previewed.equals(Optional.of(wish));
            previewed = Optional.empty();
            Rewind rewind = new Rewind(isSelected ? past.view() : images.view(), planned, entries, files);
            if (wish.only() != null) {
                // No preview has shown the skipped files, so the result lists them.
                selection.reportSkippedTo(rewind::skip);
            }
            if (!isSelected) {
                select(selection, (_, _, _) -> {});
            }
            log.atInfo()
                    .addKeyValue("path", wish.path().isRoot() ? "/" : wish.path())
                    .addKeyValue("to", wish.to())
                    .addKeyValue("undo", now)
                    .addKeyValue("by", person)
                    .log("a rewind has started");
            return new Run(rewind, selected() + rewind.leftCount(), person, progress)
                    .make(now, selection.count().images());
        });
    }

    /// An operation that needs both the earlier tree and the tree as it was when the rewind was planned.
    @FunctionalInterface
    private interface Work {
        RewindResult with(CatalogAsOf past, ImageChoice images, Catalog.View planned, long now)
                throws IOException, InterruptedException;
    }

    private RewindResult with(Wish wish, Work work) throws IOException, InterruptedException {
        if (readPoint.linearizable().isEmpty()) {
            return new RewindResult.NoQuorum();
        }
        if (!running.tryAcquire()) {
            return new RewindResult.Refused("another rewind is in progress on this node: try again later");
        }
        try {
            return catalog.walk(view -> {
                try {
                    return with(view, wish, work);
                } catch (IOException | InterruptedException failed) {
                    throw new Failure(failed);
                }
            });
        } catch (Failure failure) {
            switch (failure.getCause()) {
                case InterruptedException interrupted -> throw interrupted;
                case IOException failed -> throw failed;
                case null, default -> throw failure;
            }
        } finally {
            running.release();
        }
    }

    /// Wraps a checked exception, so that it can be thrown out of the function passed to [Catalog#walk].
    private static final class Failure extends RuntimeException {
        private Failure(Exception cause) {
            super(cause);
        }
    }

    private RewindResult with(Catalog.View view, Wish wish, Work work) throws IOException, InterruptedException {
        long now = wish.now().orElse(view.appliedIndex());
        long oldest = wish.node() == null || wish.only() != null ? view.oldestMoment() : view.journalSince();
        if (wish.to() < oldest) {
            return new RewindResult.Gone(Changes.unknown(oldest));
        }
        if (now > view.appliedIndex() || wish.to() > now) {
            return new RewindResult.Missing("the log has not reached index " + Math.max(now, wish.to()) + " yet");
        }
        try (Workspace.Scope scope = workspace.scope()) {
            Catalog.View planned = now == view.appliedIndex()
                    ? view
                    : view.before(now, null, scope).view();
            CatalogAsOf past = wish.past(view, scope);
            RelativePath top = wish.only() == null ? wish.path() : RelativePath.ROOT;
            ImageChoice images = new ImageChoice(view, past, top, ImageChoice.Available.in(search));
            return work.with(past, images, planned, now);
        }
    }

    // --- contents ---

    /// Finds the files that cannot be rewound because no reachable node has their old content, and counts these
    /// files as lost.
    private final class LostContents {
        private static final int ASKED_MAX = 1_000;

        private final RewindPlan.Count count;
        private final List<Sought> needed = new ArrayList<>();

        private record Sought(Fate kind, Content.File content, RelativePath path) {}

        private LostContents(RewindPlan.Count count) {
            this.count = count;
        }

        private void add(Fate kind, Content.File content, RelativePath path) throws IOException {
            needed.add(new Sought(kind, content, path));
            if (needed.size() >= ASKED_MAX) {
                check();
            }
        }

        private void check() throws IOException {
            List<Sought> elsewhere = new ArrayList<>();
            try (var _ = store.stay()) {
                for (Sought one : needed) {
                    if (!store.isInHistory(one.content().digest())) {
                        elsewhere.add(one);
                    }
                }
            }
            needed.clear();
            if (elsewhere.isEmpty()) {
                return;
            }
            Holders holders = search.holders(
                    elsewhere.stream().map(one -> one.content().digest()).toList(), false);
            for (Sought one : elsewhere) {
                Digest digest = one.content().digest();
                if (holders.of(digest).isEmpty() && !store.has(digest)) {
                    count.lose(one.kind(), one.path().toString());
                }
            }
        }
    }

    // --- proposals ---

    private final class Run {
        private final Rewind rewind;
        private final int total;
        private final String person;
        private final Progress progress;

        private Run(Rewind rewind, int total, String person, Progress progress) {
            this.person = person + Proposal.REWIND;
            this.rewind = rewind;
            this.total = total;
            this.progress = progress;
        }

        private RewindResult make(long now, List<ChosenImage> images) throws IOException, InterruptedException {
            ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
            try {
                propose(threads);
            } catch (TimeoutException undecided) {
                return new RewindResult.Interrupted(rewind.settled(), total);
            } finally {
                threads.shutdownNow();
            }
            catalog.walk(view -> {
                rewind.leaveRest(view);
                return true;
            });
            log.atInfo()
                    .addKeyValue("entries", total)
                    .addKeyValue("skipped", rewind.leftCount())
                    .log("a rewind has finished");
            Set<String> left =
                    rewind.left().stream().map(one -> one.path().toString()).collect(Collectors.toSet());
            return new RewindResult.Made(
                    total - rewind.leftCount(),
                    rewind.leftCount(),
                    rewind.left(),
                    now,
                    images.stream()
                            .filter(image -> !left.contains(image.path()))
                            .toList());
        }

        private void propose(ExecutorService threads) throws IOException, InterruptedException, TimeoutException {
            long acceptedNanos = System.nanoTime();
            int most = STEPS_MAX;
            Batch ahead = new Batch(List.of(), List.of());
            while (System.nanoTime() - acceptedNanos < PATIENCE.toNanos()) {
                int limit = most;
                Batch batch = ahead.steps().isEmpty()
                        ? prepare(catalog.walk(view -> rewind.next(view, limit)), threads)
                        : ahead;
                List<Rewind.Reversal> next = batch.steps();
                if (next.isEmpty()) {
                    return;
                }
                List<Future<Optional<Outcome>>> outcomes = propose(batch);
                ahead = prepare(catalog.walk(view -> rewind.nextIndependent(view, limit)), threads);
                int accepted = record(next, outcomes);
                if (accepted > 0) {
                    acceptedNanos = System.nanoTime();
                } else {
                    Thread.sleep(RETRY_MILLIS);
                }
                // A busy node accepts few changes at a time, so reduce the batch size to avoid wasted
                // preparation.
                most = accepted < next.size() / 2 ? STEPS_MIN : Math.min(STEPS_MAX, 2 * most);
                progress.made(rewind.settled(), total);
            }
        }

        private record Batch(List<Rewind.Reversal> steps, List<Future<Prepared>> prepared) {}

        /// Fetches the contents of the small files, and starts to copy the large ones.
        private Batch prepare(List<Rewind.Reversal> unsorted, ExecutorService threads)
                throws IOException, InterruptedException, TimeoutException {
            List<Rewind.Reversal> steps = unsorted.stream()
                    .sorted(Comparator.comparing(Rewinder::isLarge))
                    .toList();
            List<Content.File> needed = steps.stream()
                    .flatMap(step -> step.content().stream())
                    .distinct()
                    .toList();
            Map<Digest, Bytes> fetched = await(threads.submit(() -> contents.fetchSmall(needed)));
            return new Batch(
                    steps,
                    steps.stream().map(step -> prepare(step, fetched, threads)).toList());
        }

        /// Waits for all small files first, so that their changes share few log entries.
        private List<Future<Optional<Outcome>>> propose(Batch batch)
                throws IOException, InterruptedException, TimeoutException {
            List<Rewind.Reversal> steps = batch.steps();
            List<Future<Prepared>> prepared = batch.prepared();
            for (int i = 0; i < steps.size() && !isLarge(steps.get(i)); i++) {
                await(prepared.get(i));
            }
            List<Future<Optional<Outcome>>> outcomes = new ArrayList<>();
            for (int i = 0; i < steps.size(); i++) {
                outcomes.add(propose(steps.get(i), await(prepared.get(i))));
            }
            return outcomes;
        }

        /// Waits for the outcomes, and returns the number of accepted changes.
        private int record(List<Rewind.Reversal> steps, List<Future<Optional<Outcome>>> outcomes)
                throws IOException, InterruptedException, TimeoutException {
            int accepted = 0;
            for (int i = 0; i < steps.size(); i++) {
                switch (await(outcomes.get(i)).orElse(null)) {
                    case Outcome.Accepted _ -> {
                        rewind.accepted(steps.get(i));
                        accepted++;
                    }
                    case Outcome.Refused(String reason) -> rewind.refused(steps.get(i), reason);
                    case null -> rewind.again();
                    case Outcome.Copied _, Outcome.Overruled _ -> rewind.again();
                }
            }
            return accepted;
        }

        private Future<Prepared> prepare(Rewind.Reversal step, Map<Digest, Bytes> fetched, ExecutorService threads) {
            if (step.content().isEmpty()) {
                return CompletableFuture.completedFuture(Prepared.nothing());
            }
            Content.File file = step.content().get();
            Bytes small = fetched.get(file.digest());
            if (small != null) {
                return CompletableFuture.completedFuture(new Prepared.Ready(Optional.of(small)));
            }
            Duration patience = DECISION.plus(TIME_PER_MEBIBYTE.multipliedBy(file.sizeBytes() >> 20));
            return threads.submit(
                    () -> contents.prepare(file, step.paths().getFirst(), System.nanoTime() + patience.toNanos()));
        }

        private CompletableFuture<Optional<Outcome>> propose(Rewind.Reversal step, Prepared prepared) {
            Optional<String> obstacle = step.content()
                    .flatMap(file -> obstacleToRestoring(step.paths().getFirst(), file));
            if (obstacle.isPresent()) {
                return CompletableFuture.completedFuture(obstacle.map(Outcome.Refused::new));
            }
            return switch (prepared) {
                case Prepared.Ready(Optional<Bytes> inline) ->
                    replica.propose(step.paths(), step.change(), inline, person)
                            .orTimeout(DECISION.toNanos(), TimeUnit.NANOSECONDS);
                case Prepared.Nowhere _ ->
                    CompletableFuture.completedFuture(
                            Optional.of(new Outcome.Refused("no reachable server has its old content")));
                case Prepared.NotInTime() -> CompletableFuture.failedFuture(new TimeoutException());
            };
        }

        /// The file's own content is known, so the earlier tree is searched only for the companions of a database.
        private Optional<String> obstacleToRestoring(RelativePath path, Content.File file) {
            return replica.obstacleToRestoring(path, one -> one.equals(path) ? List.of(file) : rewind.earlier(one));
        }

        /// Waits for a result. Progress is reported during the wait, so that the client's connection does not
        /// appear idle.
        private <T> T await(Future<T> result) throws IOException, InterruptedException, TimeoutException {
            while (true) {
                try {
                    return result.get(PROGRESS_SECONDS, TimeUnit.SECONDS);
                } catch (TimeoutException slow) {
                    progress.made(rewind.settled(), total);
                } catch (ExecutionException failed) {
                    switch (failed.getCause()) {
                        case TimeoutException undecided -> throw undecided;
                        case IOException cause -> throw cause;
                        case null, default -> throw new IOException("a change could not be proposed", failed);
                    }
                }
            }
        }
    }

    private static boolean isLarge(Rewind.Reversal step) {
        return step.content()
                .filter(file -> file.sizeBytes() > Limits.INLINE_BYTES_MAX)
                .isPresent();
    }
}
