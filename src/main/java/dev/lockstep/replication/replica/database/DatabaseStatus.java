package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.sqlite.Capture;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Describes the databases for `lockstep status` and `lockstep sync`. Only the control loop uses this class.
final class DatabaseStatus {
    private static final long IMAGE_BYTES_MAX = 250_000_000;
    /// Captures that have failed for this long need an administrator. Before, the cause may be one long transaction, or
    /// a file that is being copied.
    private static final long FAILING_NANOS = 10_000_000_000L;
    /// The number of conflict copies that are searched for databases.
    private static final int COPIES_MAX = 200;

    private final FolderTrees trees;
    private final LiveDatabases live;
    private final LongSupplier clock;

    DatabaseStatus(FolderTrees trees, LiveDatabases live, LongSupplier clock) {
        this.trees = trees;
        this.live = live;
        this.clock = clock;
    }

    /// Returns how many nanoseconds the oldest transaction has waited that is not committed, or empty if there is none.
    private Optional<Long> unsentNanos(LiveDatabase one) {
        boolean isOnItsWay = live.isOnItsWay(one);
        return (one.isOutdated || isOnItsWay) && !live.items(one).isEmpty()
                ? Optional.of(clock.getAsLong() - (isOnItsWay ? one.imageSinceNanos : one.outdatedSinceNanos))
                : Optional.empty();
    }

    /// See [LiveFiles#unsent].
    List<Problem> unsent() {
        return live.all().stream()
                .flatMap(one -> unsentNanos(one).stream()
                        .map(nanos -> new Problem(
                                live.pathOf(one),
                                "is a database whose transactions of the last " + TimeUnit.NANOSECONDS.toSeconds(nanos)
                                        + " s wait for its next image")))
                .toList();
    }

    /// See [LiveFiles#uncaptured]. The scan reports an I/O error itself.
    List<Problem> uncaptured() {
        return stuck().flatMap(one -> one.failures.last().stream()
                        .filter(failure -> failure.hindrance().isPresent())
                        .map(failure -> new Problem(live.pathOf(one), failure.reason())))
                .toList();
    }

    private Stream<LiveDatabase> stuck() {
        return live.all().stream()
                .filter(one -> one.failures.isStuck() && !live.items(one).isEmpty());
    }

    DatabaseReport report(UnprotectedDatabases.Examined unprotected, List<Problem> unplaceable) {
        long nowNanos = clock.getAsLong();
        List<Problem> warnings = new ArrayList<>(unprotected.warnings());
        List<RelativePath> blocked = unplaceable.stream().map(Problem::path).toList();
        List<RelativePath> contested = new ArrayList<>(warnings.stream()
                .map(Problem::path)
                .filter(database -> blocked.stream()
                        .anyMatch(path -> path.startsWith(database)
                                || CompanionFile.pathsBeside(database).anyMatch(path::equals)))
                .toList());
        long lagNanos = 0;
        for (LiveDatabase one : live.all()) {
            Optional<Long> unsent = unsentNanos(one);
            lagNanos = Math.max(lagNanos, unsent.orElse(0L));
            for (IndexRecord record : live.records(one)) {
                RelativePath path = Objects.requireNonNullElse(trees.index().path(record), one.path);
                if (LiveDatabases.forkOf(record).isPresent() || (unsent.isPresent() && blocked.contains(path))) {
                    contested.add(path);
                }
                RemoteChange.Since waiting = trees.incoming().since(record.id());
                lagNanos = Math.max(lagNanos, waiting == null ? 0 : nowNanos - waiting.nanos());
                if (record.content().fileBytes() > IMAGE_BYTES_MAX) {
                    warnings.add(
                            new Problem(
                                    path,
                                    "this SQLite database is larger than 250 MB, so its copies can be many minutes old; raise database-rate, or replicate it with another tool"));
                }
            }
        }
        return new DatabaseReport(
                List.copyOf(contested),
                uncopied(unprotected.uncopied()),
                List.copyOf(warnings),
                copies(),
                Duration.ofNanos(lagNanos));
    }

    private List<Problem> uncopied(List<Problem> unprotected) {
        Map<RelativePath, Problem> all = new TreeMap<>();
        stuck().filter(one -> one.failures.haveLasted(FAILING_NANOS, clock.getAsLong()))
                .forEach(one -> one.failures
                        .last()
                        // A new file that is incomplete is probably an upload, and no server has an older copy of it.
                        .filter(failure -> !live.records(one).isEmpty()
                                || !failure.hindrance().equals(Optional.of(Capture.Hindrance.INCOMPLETE)))
                        .map(failure -> new Problem(
                                live.pathOf(one), (failure.hindrance().isPresent() ? "it " : "") + failure.reason()))
                        .ifPresent(problem -> all.put(problem.path(), problem)));
        unprotected.forEach(problem -> all.put(problem.path(), problem));
        return List.copyOf(all.values());
    }

    private List<RelativePath> copies() {
        return trees.catalog()
                .read(view -> view.conflictCopyCount() == 0
                        ? List.of()
                        : view.conflictCopies(COPIES_MAX).stream()
                                .filter(copy -> DatabaseFiles.mayBeDatabase(copy.content())
                                        && view.provenance(copy).isDatabase())
                                .map(copy -> view.path(copy.id()))
                                .filter(Objects::nonNull)
                                .toList());
    }
}
