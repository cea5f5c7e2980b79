package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.kind.Handling;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.StampProof;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// The [Handling] of SQLite databases, which are the [LiveFiles] of a folder. This class connects the parts of the
/// package. Only the control loop uses it, unless a method says otherwise.
public final class SqliteDatabases implements Handling, LiveFiles {
    private final FolderTrees trees;
    private final LongSupplier clock;
    private final LiveDatabases live;
    private final DatabaseRecognition recognition;
    private final DatabaseCaptures captures;
    private final DatabaseRetirement retirement;
    private final DatabaseOrder order;
    private final DatabaseForks forks;
    private final DatabaseSteps steps;
    private final DatabaseRequests requests;
    private final UnprotectedDatabases unprotected;
    private final DatabaseStatus status;

    /// @param clock a monotonic clock, in nanoseconds
    public record Timing(StampProof proof, LongSupplier clock, InstantSource wallClock) {}

    /// The parts that placing depends on.
    record Parts(LiveDatabases live, DatabaseRecognition recognition, DatabaseCaptures captures, DatabaseForks forks) {}

    public SqliteDatabases(
            FolderTrees trees,
            FolderStores stores,
            ClusterLink cluster,
            StepRetries retries,
            Timing timing,
            Background background) {
        this.trees = trees;
        this.clock = timing.clock();
        this.live = new LiveDatabases(trees.disk(), clock);
        this.recognition = new DatabaseRecognition(trees.disk(), live);
        this.captures = new DatabaseCaptures(
                trees.disk(), live, stores.contents(), timing, background, trees.backlog()::requestPlan);
        this.retirement = new DatabaseRetirement(trees, live, stores.contents().images(), timing);
        this.order = new DatabaseOrder(trees, live, clock);
        this.forks = new DatabaseForks(trees, live, cluster, timing.wallClock());
        this.steps = new DatabaseSteps(
                trees, stores, new Parts(live, recognition, captures, forks), retries, background, clock);
        this.requests = new DatabaseRequests(trees, stores.contents(), cluster, background.loop());
        this.unprotected = new UnprotectedDatabases(trees.disk(), recognition, background, clock);
        this.status = new DatabaseStatus(trees, live, clock);
    }

    // --- events and timers ---

    @Override
    public boolean take(RelativePath path, Hint.Cause cause) {
        Optional<RelativePath> beside = DatabaseRecognition.databaseOf(path);
        RelativePath main = beside.orElse(path);
        LiveDatabase one = live.lastAt(main);
        if (one == null && !path.isRoot()) {
            unprotected.notice(path.parent(), path.name());
        }
        if (beside.isEmpty() && (one == null || (cause != Hint.Cause.MODIFIED && cause != Hint.Cause.CLOSED))) {
            live.left(path);
            return false;
        }
        if (one == null || !live.isScheduled(one)) {
            boolean isCompanion = beside.isPresent() && trees.index().at(path) == null;
            // The ordinary scan reports an error.
            one = Io.orNull(() -> recognition.find(
                    main, isCompanion ? DatabaseRecognition.Sign.COMPANION : DatabaseRecognition.Sign.NONE));
        }
        if (one == null) {
            return false;
        }
        boolean isClosed = beside.isEmpty() && cause == Hint.Cause.CLOSED;
        if (isClosed) {
            one.progress.closed();
            one.failures.retrySoon(clock.getAsLong());
        }
        if (!one.isOutdated || isClosed || !live.isScheduled(one)) {
            live.written(one);
        }
        return true;
    }

    @Override
    public void replaced(RelativePath path) {
        live.left(path);
    }

    @Override
    public void takeDue(Consumer<RelativePath> scan) {
        live.takeDue(scan);
        steps.readers().pollIfDue();
    }

    @Override
    public long restNanos(long nowNanos) {
        return Math.min(live.restNanos(nowNanos), steps.readers().restNanos(nowNanos));
    }

    @Override
    public void demand(RelativePath top) {
        Subtree subtree = new Subtree(top);
        for (LiveDatabase one : live.all()) {
            if (subtree.contains(live.pathOf(one))) {
                live.demand(one, 0);
                one.failures.retrySoon(clock.getAsLong());
            }
        }
        releaseForks(subtree);
        unprotected.barrierBegins();
    }

    /// See [DatabaseForks#release].
    public void releaseForks(Subtree subtree) {
        forks.release(subtree);
    }

    @Override
    public void forgetMissing() {
        live.forgetMissing();
    }

    /// Sets the source of the setting `database-rate`. Thread-safe.
    public void limit(LongSupplier bytesPerSecond) {
        captures.budget().limit(bytesPerSecond);
    }

    // --- companions ---

    @Override
    public boolean listed(RelativePath directory, Name name) {
        unprotected.notice(directory, name);
        return CompanionFile.of(name) != null;
    }

    @Override
    public Optional<RelativePath> wholeOf(RelativePath path) throws IOException {
        Optional<RelativePath> database = recognition.databaseWith(path);
        database.map(live::lastAt).filter(one -> !live.isScheduled(one)).ifPresent(live::written);
        return database;
    }

    @Override
    public void prepareName(Content next, RelativePath path) throws IOException {
        steps.prepareName(next, path);
    }

    /// A companion that an older release has replicated becomes a local file once its database gets images. It is not
    /// removed before the database has the image that includes it.
    @Override
    public Neighbour neighbourOf(Catalog.View catalog, IndexRecord record) {
        Item database = CompanionFile.databaseOf(record.diskName().name())
                .filter(_ -> record.content() instanceof Content.File)
                .map(name ->
                        trees.observation().at(new DiskName(record.diskName().directory(), name)))
                .filter(main -> main.stamp().sizeBytes() > 0)
                .orElse(null);
        if (database == null) {
            return Neighbour.UNRELATED;
        }
        if (database.kind() instanceof FileKind.Database) {
            // The catalog deletes the companions only together with an image that is not empty. A database whose
            // first transaction is unfinished has an empty one.
            return !database.isRead()
                    ? Neighbour.AWAITED
                    : database.content().fileBytes() > 0 ? Neighbour.OWNER : Neighbour.UNRELATED;
        }
        RelativePath path = trees.observation().path(database.diskName());
        boolean isAwaited = Optional.ofNullable(path)
                .flatMap(catalog::find)
                .filter(entry -> !entry.content().equals(database.content())
                        && catalog.provenance(entry).isDatabase())
                .isPresent();
        return isAwaited ? Neighbour.AWAITED : Neighbour.UNRELATED;
    }

    // --- capturing ---

    @Override
    public boolean claims(FoundFile file) throws IOException {
        DatabaseRecognition.Sign sign =
                file.isWritten() ? DatabaseRecognition.Sign.WRITTEN : DatabaseRecognition.Sign.NONE;
        boolean isDatabase = recognition.isDatabase(file.path(), file.stamp(), file.record(), sign);
        if (!isDatabase) {
            unprotected.scanned(file);
        }
        return isDatabase;
    }

    @Override
    public ScanResult capture(FoundFile file) throws IOException {
        boolean isKnown = live.of(LiveDatabases.identity(file.path(), file.stamp())) != null;
        LiveDatabase one = live.at(recognition.usedName(file.path(), file.stamp()), file.stamp());
        Item found = file.unread();
        if (one.worker == LiveDatabase.Worker.UPDATES && trees.observation().at(found.diskName()) != null) {
            return new ScanResult.Live(one.isDemanded());
        }
        DatabaseFiles files = recognition.filesAt(one.path);
        if (retirement.abandonIfFinished(one, files, found)) {
            return file.read();
        }
        if (!isKnown) {
            // No event has announced the database, so a barrier may have begun without demanding its image.
            one.demanded++;
        }
        DatabaseFiles.Stamps stamps = files.stamps();
        ScanResult result = captures.scan(one, found, stamps);
        retirement.retireIfAtRest(one, files, stamps);
        return result;
    }

    /// An image never waits for other changes. [DatabaseOrder] decides what waits for it.
    @Override
    public boolean isOrdered() {
        return false;
    }

    @Override
    public boolean isEmpty() {
        return live.all().isEmpty();
    }

    @Override
    public Holds holds(List<PendingChange<Inode>> changes, Predicate<Inode> isReady, boolean isPartial) {
        return order.holds(changes, isReady, isPartial);
    }

    @Override
    public void hurry(Set<Inode> files) {
        order.hurry(files);
    }

    @Override
    public Merge merge(Catalog.View catalog, IndexRecord base, Item item, Entry entry) {
        return forks.merge(catalog, base, item, entry);
    }

    @Override
    public Optional<IndexRecord> keptAfter(IndexRecord proposed, Outcome outcome) {
        return forks.keptAfter(proposed, outcome);
    }

    // --- placing ---

    @Override
    public boolean precedesRename(Catalog.View catalog, Entry entry) {
        return DatabaseFiles.mayBeDatabase(entry.content())
                && catalog.provenance(entry).isDatabase()
                && !catalog.provenance(entry).isUnfinished();
    }

    @Override
    public boolean claims(Step.OnItem step, Location at) throws IOException {
        return steps.isAffected(step, at);
    }

    @Override
    public StepResult place(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain)
            throws IOException {
        return steps.run(step, at, plain);
    }

    @Override
    public IndexRecord arriving(Entry entry, IndexRecord record, Location staged, RelativePath to) throws IOException {
        return steps.arriving(entry, record, staged, to);
    }

    /// See [DatabaseRequests].
    public void unlessInUse(Change change, CompletableFuture<Optional<Outcome>> decided, Runnable request) {
        requests.unlessInUse(change, decided, request);
    }

    /// Returns why a path must not be restored: it was one of the separate files of a SQLite database, whose
    /// companions are no longer placed. `then` returns the contents of a path at that time. Thread-safe.
    public Optional<String> obstacleToRestoring(RelativePath path, Function<RelativePath, List<Content>> then) {
        RelativePath main = DatabaseRecognition.databaseOf(path).orElse(path);
        boolean isSplit = then.apply(main).stream().anyMatch(DatabaseFiles::mayBeDatabase)
                && CompanionFile.pathsBeside(main).map(then).anyMatch(contents -> !contents.isEmpty())
                && recognition.isEnabled(main);
        String why =
                "this version of the database consists of several files; combine them by hand (see docs/databases.md)";
        return isSplit ? Optional.of(why) : Optional.empty();
    }

    // --- repairing ---

    /// SQLite and this node flush a database, so its image is always a committed state.
    @Override
    public boolean isDamagedByPowerLoss() {
        return false;
    }

    /// SQLite flushes each transaction, even if this node has not recognized the database yet. A file that was renamed
    /// afterwards may be a copy, so it has to be complete. Thread-safe.
    @Override
    public boolean hasFlushed(RelativePath path, Stamp stamp) {
        DatabaseFiles files = recognition.filesAt(path);
        return DatabaseFiles.isPossibleSize(stamp.sizeBytes())
                && Io.orElse(stamp.mtimeNanos() == stamp.ctimeNanos() ? files::exists : files::isComplete, false);
    }

    // --- status ---

    @Override
    public List<Problem> unsent() {
        return status.unsent();
    }

    @Override
    public List<Problem> uncaptured() {
        return status.uncaptured();
    }

    @Override
    public boolean isUncaptured(Inode file) {
        LiveDatabase one = live.of(file);
        return one != null && one.failures.isStuck() && !one.isDemanded() && !live.isOnItsWay(one);
    }

    /// @param open the files that programs are writing to
    public DatabaseReport report(List<RelativePath> open, List<Problem> unplaceable) {
        return status.report(unprotected.find(open), unplaceable);
    }
}
