package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The files that are databases at present, and when each is scanned next. This class also keeps their kind in the
/// folder index. Only the control loop uses it.
final class LiveDatabases {
    /// A write changes the stat data before the bytes. Stat data that are younger than this prove nothing.
    static final long SETTLE_NANOS = 200_000_000;

    static final long RETRY_NANOS = 20_000_000;

    private final ObservedFolder folder;
    private final FolderIndex index;
    private final LongSupplier clock;
    private final Map<Inode, LiveDatabase> databases = new TreeMap<>();
    private final Map<RelativePath, LiveDatabase> byPath = new HashMap<>();
    private final Map<LiveDatabase, Long> due = new LinkedHashMap<>();
    private long moments;

    LiveDatabases(ObservedFolder folder, LongSupplier clock) {
        this.folder = folder;
        this.index = folder.index();
        this.clock = clock;
    }

    static Inode identity(RelativePath path, Stamp stamp) {
        return Inode.of(stamp, new DiskName(Inode.ROOT, path.name())).withoutName();
    }

    Collection<LiveDatabase> all() {
        return Collections.unmodifiableCollection(databases.values());
    }

    @Nullable
    LiveDatabase of(Inode file) {
        return databases.get(file.withoutName());
    }

    /// Returns the database that had this path at its last event or scan.
    @Nullable
    LiveDatabase lastAt(RelativePath path) {
        return byPath.get(path);
    }

    /// Notes that another file may have the path now.
    void left(RelativePath path) {
        byPath.remove(path);
    }

    /// Returns the database at the path, and makes the file one if necessary.
    LiveDatabase at(RelativePath path, Stamp stamp) {
        Inode file = identity(path, stamp);
        LiveDatabase one = databases.get(file);
        if (one == null) {
            boolean isNew = index.names(file).isEmpty();
            one = new LiveDatabase(file, path, new DatabaseOrder.Progress(isNew));
            databases.put(file, one);
            store(one, kind -> kind);
        }
        byPath.remove(one.path, one);
        byPath.put(path, one);
        one.path = path;
        return one;
    }

    // --- index records ---

    /// Returns the records of all names of the database.
    List<IndexRecord> records(LiveDatabase one) {
        return index.names(one.file);
    }

    /// Returns the records as they will be once the pending proposals are committed.
    List<IndexRecord> sentRecords(LiveDatabase one) {
        List<IndexRecord> records = records(one);
        return records.isEmpty()
                ? folder.undecided().agreed(one.file).stream().toList()
                : records.stream()
                        .map(record -> folder.undecided().agreed(record.inode()).orElse(record))
                        .toList();
    }

    /// Returns whether the latest image is not committed yet.
    boolean isOnItsWay(LiveDatabase one) {
        return one.image != null
                && records(one).stream().noneMatch(record -> record.content().equals(one.image));
    }

    static FileKind.Database kindOf(IndexRecord record) {
        return record.kind() instanceof FileKind.Database kind ? kind : FileKind.Database.NEW;
    }

    /// A fork ends when its index record gets a revision again.
    static Optional<FileKind.Fork> forkOf(@Nullable IndexRecord record) {
        return record != null && record.revision().equals(Revision.NONE)
                ? kindOf(record).fork()
                : Optional.empty();
    }

    /// Changes the kind in the records of a database. A record that has the latest image also gets its proof.
    void store(LiveDatabase one, UnaryOperator<FileKind.Database> change) {
        for (IndexRecord record : records(one)) {
            FileKind.Database kind = change.apply(kindOf(record));
            IndexRecord next = record.of(record.content().equals(one.image) ? kind.proven(one.proof) : kind);
            if (!next.equals(record)) {
                index.putMissing(next);
            }
        }
    }

    // --- names ---

    /// Returns the current path. A directory above the database may have been renamed since its last scan.
    RelativePath pathOf(LiveDatabase one) {
        Item item = folder.observation().item(one.file);
        return Objects.requireNonNullElse(
                item == null ? null : folder.observation().path(item.diskName()), one.path);
    }

    /// Returns the observed files of all names of the database.
    List<Item> items(LiveDatabase one) {
        return Stream.concat(Stream.of(one.file), records(one).stream().map(IndexRecord::inode))
                .distinct()
                .map(folder.observation()::item)
                .filter(Objects::nonNull)
                .toList();
    }

    // --- scheduling ---

    /// Returns a number that is higher than all earlier ones. It orders captures and changes, for which the clock
    /// may be too coarse.
    long moment() {
        return ++moments;
    }

    boolean isScheduled(LiveDatabase one) {
        return due.containsKey(one);
    }

    void schedule(LiveDatabase one, long delayNanos) {
        due.merge(one, clock.getAsLong() + delayNanos, (a, b) -> a - b < 0 ? a : b);
    }

    /// Schedules a scan for the time at which a write that has just happened has settled.
    void written(LiveDatabase one) {
        schedule(one, SETTLE_NANOS + RETRY_NANOS);
    }

    /// Has the database captured regardless of the budget.
    void demand(LiveDatabase one, long delayNanos) {
        one.demanded++;
        schedule(one, delayNanos);
    }

    /// Passes on the paths that are due for a scan.
    void takeDue(Consumer<RelativePath> scan) {
        long nowNanos = clock.getAsLong();
        due.entrySet().removeIf(one -> {
            boolean isDue = one.getValue() - nowNanos <= 0;
            if (isDue) {
                paths(one.getKey()).forEach(scan);
            }
            return isDue;
        });
    }

    /// Returns every name of the database, and its companions that an older release has replicated. Those have to
    /// leave the folder index.
    private List<RelativePath> paths(LiveDatabase one) {
        Stream<RelativePath> names = items(one).stream()
                .map(item -> folder.observation().path(item.diskName()))
                .filter(Objects::nonNull);
        Stream<RelativePath> companions = CompanionFile.pathsBeside(pathOf(one)).filter(old -> index.at(old) != null);
        return Stream.of(names, Stream.of(one.path), companions)
                .flatMap(some -> some)
                .distinct()
                .toList();
    }

    long restNanos(long nowNanos) {
        return due.values().stream()
                .mapToLong(at -> Math.max(0, at - nowNanos))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    // --- forgetting ---

    /// Forgets the databases that no longer exist.
    void forgetMissing() {
        for (LiveDatabase one : List.copyOf(databases.values())) {
            Stamp now = folder.stat(one.path);
            if ((now == null || now.inode() != one.file.number())
                    && !one.isBusy()
                    && folder.observation().item(one.file) == null
                    && records(one).isEmpty()) {
                forget(one);
            }
        }
    }

    void forget(LiveDatabase one) {
        databases.remove(one.file);
        byPath.remove(one.path, one);
        due.remove(one);
    }
}
