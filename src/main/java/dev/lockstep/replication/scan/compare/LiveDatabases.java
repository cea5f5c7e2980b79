package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.DatabaseImages;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DatabaseNotes;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.sqlite.Capture;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Scans the live SQLite databases. The content of such a file is its latest image, which a worker captures at the
/// pace of the [CaptureBudget]. An image stays valid while the database changes, so it is never read twice, and
/// other changes do not wait for it. Only the control loop uses this class.
public final class LiveDatabases {
    /// A closed database is *in use* for this long after a write, because a program may connect for each request.
    private static final long IN_USE_NANOS = 10_000_000_000L;
    /// A write changes the stat data before the bytes. Stat data that are younger than this prove nothing.
    private static final long SETTLE_NANOS = 200_000_000;

    private static final long RETRY_NANOS = 20_000_000;
    private static final long POLL_NANOS = 1_000_000_000;
    private static final long LOCK_NANOS_MAX = 2_000_000_000;
    private static final int UNLOCKED_ATTEMPTS = 3;
    private static final int DOUBLINGS_MAX = 8;
    private static final int WORKERS_MAX = 4;

    private final DatabaseRecognition recognition;
    private final ObservedFolder folder;
    private final DatabaseNotes notes;
    private final UnprotectedDatabases unprotected;
    private final ContentStore contents;
    private final StampProof proof;
    private final Background background;
    private final LongSupplier clock;
    private final CaptureBudget budget = new CaptureBudget();
    private final Map<Inode, Database> databases = new TreeMap<>();
    private final Map<RelativePath, Database> byPath = new HashMap<>();
    /// When each database is scanned next.
    private final Map<Database, Long> due = new LinkedHashMap<>();
    private int workers;

    private static final class Database {
        private final Inode file;
        private RelativePath path;
        private Content.@Nullable File image;
        /// The time of the last write that the image contains, in nanoseconds since 1970.
        private long writtenNanos;
        /// Whether the [Observation] has the image.
        private boolean isSeen;
        private boolean isOutdated;
        /// When the first change was found that the image lacks, and the first that the image before it lacks.
        private long outdatedSinceNanos;
        private long imageSinceNanos;
        private boolean isBusy;
        /// The numbers of the last request for an immediate image, and of the last one that the image satisfies.
        private long demanded = 1;
        private long satisfied;
        private int failures;
        private long retryNanos;
        private @Nullable String error;

        private Database(Inode file, RelativePath path) {
            this.file = file;
            this.path = path;
        }
    }

    public LiveDatabases(
            DatabaseRecognition recognition,
            ContentStore contents,
            StampProof proof,
            Background background,
            LongSupplier clock) {
        this.recognition = recognition;
        this.folder = recognition.folder();
        this.notes = folder.index().databases();
        this.contents = contents;
        this.unprotected = new UnprotectedDatabases(recognition);
        this.proof = proof;
        this.background = background;
        this.clock = clock;
    }

    public DatabaseRecognition recognition() {
        return recognition;
    }

    public UnprotectedDatabases unprotected() {
        return unprotected;
    }

    public CaptureBudget budget() {
        return budget;
    }

    // --- scheduling ---

    /// Schedules a scan if the event belongs to a live database.
    ///
    /// @return whether the event needs no further handling
    public boolean take(RelativePath path, Hint.Cause cause) {
        Optional<RelativePath> beside = DatabaseRecognition.databaseOf(path);
        RelativePath main = beside.orElse(path);
        Database one = byPath.get(main);
        if (one == null && !path.isRoot()) {
            unprotected.notice(path.parent(), path.name());
        }
        if (beside.isEmpty() && (one == null || (cause != Hint.Cause.MODIFIED && cause != Hint.Cause.CLOSED))) {
            byPath.remove(path);
            return false;
        }
        if (one == null || !due.containsKey(one)) {
            one = find(main, beside.isPresent() && folder.index().at(path) == null);
        }
        if (one != null && !due.containsKey(one)) {
            schedule(one, SETTLE_NANOS + RETRY_NANOS);
        }
        // An empty file may turn out not to be a database.
        return one != null && one.image != null && one.image.sizeBytes() > 0;
    }

    private @Nullable Database find(RelativePath path, boolean hadCompanion) {
        try {
            Stamp stamp = folder.root().stat(path);
            return stamp != null && recognition.isLive(path, stamp, hadCompanion) ? at(path, stamp) : null;
        } catch (IOException unreadable) {
            // The ordinary scan reports the error.
            return null;
        }
    }

    private Database at(RelativePath path, Stamp stamp) {
        Database one =
                databases.computeIfAbsent(DatabaseRecognition.identity(path, stamp), file -> new Database(file, path));
        byPath.remove(one.path, one);
        byPath.put(path, one);
        one.path = path;
        return one;
    }

    private void schedule(Database one, long delayNanos) {
        due.merge(one, clock.getAsLong() + delayNanos, (a, b) -> a - b < 0 ? a : b);
    }

    /// Has the databases in a subtree captured regardless of the budget.
    public void demand(Subtree subtree) {
        for (Database one : databases.values()) {
            if (subtree.contains(pathOf(one))) {
                one.demanded++;
                schedule(one, 0);
            }
        }
    }

    /// Passes on the paths that are due for a scan.
    public void takeDue(Consumer<RelativePath> scan) {
        long nowNanos = clock.getAsLong();
        due.entrySet().removeIf(one -> {
            boolean isDue = one.getValue() - nowNanos <= 0;
            if (isDue) {
                RelativePath path = pathOf(one.getKey());
                Stream.of(path, one.getKey().path).distinct().forEach(scan);
                // Companions that an older release has replicated leave the folder index.
                CompanionFile.pathsBeside(path)
                        .filter(old -> folder.index().at(old) != null)
                        .forEach(scan);
            }
            return isDue;
        });
    }

    public long restNanos(long nowNanos) {
        return due.values().stream()
                .mapToLong(at -> Math.max(0, at - nowNanos))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /// A directory above the database may have been renamed since its last scan.
    private RelativePath pathOf(Database one) {
        Item item = folder.observation().item(one.file);
        return Objects.requireNonNullElse(
                item == null ? null : folder.observation().path(item.diskName()), one.path);
    }

    /// Returns the databases with transactions that are not committed, and how many nanoseconds those have waited.
    public Map<RelativePath, Long> unsent() {
        Map<RelativePath, Long> unsent = new TreeMap<>();
        for (Database one : databases.values()) {
            IndexRecord record = folder.index().record(one.file);
            boolean isOnItsWay =
                    record != null && one.image != null && !record.content().equals(one.image);
            if ((one.isOutdated || isOnItsWay) && folder.observation().item(one.file) != null) {
                unsent.put(
                        pathOf(one), clock.getAsLong() - (isOnItsWay ? one.imageSinceNanos : one.outdatedSinceNanos));
            }
        }
        return unsent;
    }

    /// Forgets the databases that no longer exist. Call this only while no scan is pending.
    public void forgetMissing() {
        for (Inode file : notes.all()) {
            Database one = databases.get(file);
            Stamp now = one == null ? null : folder.stat(one.path);
            if ((now == null || now.inode() != file.number())
                    && folder.observation().item(file) == null
                    && folder.index().names(file).isEmpty()) {
                forget(file);
            }
        }
    }

    private void forget(Inode file) {
        notes.remove(file);
        Database one = databases.remove(file);
        if (one != null) {
            byPath.remove(one.path, one);
        }
    }

    // --- scanning ---

    /// Returns whether the path is a companion that is not replicated, and if so, has its database scanned.
    boolean isLocalCompanion(RelativePath path) throws IOException {
        boolean isLocal = recognition.isLocalCompanion(path);
        boolean _ = isLocal && take(path, Hint.Cause.MODIFIED);
        return isLocal;
    }

    /// Records the latest image of a live database in the [Observation], and arranges for the next image.
    ///
    /// @param found the file as it is now, unread
    ScanResult compare(RelativePath path, Item found) throws IOException {
        Database one = at(recognition.usedName(path, found), found.stamp());
        if (one.isBusy
                && notes.of(one.file).placing() != 0
                && folder.observation().at(found.diskName()) != null) {
            return new ScanResult.Database(one.satisfied < one.demanded);
        }
        DatabaseFiles files = recognition.filesAt(one.path);
        DatabaseFiles.Stamps stamps = files.stamps();
        IndexRecord record = folder.index().record(found.inode());
        if (one.image == null
                && record != null
                && record.content() instanceof Content.File recorded
                && isProven(one, stamps, recorded)) {
            one.image = recorded;
            one.writtenNanos = record.attributes().mtimeNanos();
        }
        Content.File image = one.image;
        boolean isStored = image != null && contents.isStored(image.digest());
        one.outdatedSinceNanos = one.isOutdated ? one.outdatedSinceNanos : clock.getAsLong();
        one.isOutdated = image == null || !isStored || !isProven(one, stamps, image);
        boolean isRenamed = record != null && !record.diskName().equals(found.diskName());
        Item seen = folder.observation().item(found.inode());
        if (isRenamed && (seen == null || !seen.diskName().equals(found.diskName()))) {
            one.demanded++;
        }
        if (!one.isOutdated) {
            one.satisfied = one.demanded;
            one.error = null;
        } else if (!one.isBusy) {
            captureIfDue(one, record, isStored);
        }
        boolean isAwaited = one.satisfied < one.demanded;
        one.isSeen = image != null && !(isRenamed && isAwaited);
        folder.observation().see(image != null && one.isSeen ? item(one, image, found, record) : found);
        if (!one.isOutdated
                && !one.isBusy
                && (!files.exists() || folder.rules().isPlain(path))
                && files.companions().isEmpty()
                && !files.isOpen()) {
            forget(one.file);
        }
        return one.error == null ? new ScanResult.Database(isAwaited) : new ScanResult.Unreadable(one.error);
    }

    private boolean isProven(Database one, DatabaseFiles.Stamps stamps, Content image) {
        return notes.of(one.file).proof() == stamps.proofOf(image);
    }

    /// A checkpoint changes the mtime but not the image, so the mtime counts only together with a new image.
    private Item item(Database one, Content.File image, Item found, @Nullable IndexRecord record) throws IOException {
        IndexRecord same = record != null && record.content().equals(image) ? record : null;
        boolean isInUse = false;
        if (same == null || same.writer().isOpen()) {
            long quietNanos = Math.abs(proof.nowNanos() - one.writtenNanos);
            isInUse = one.isOutdated
                    || quietNanos < IN_USE_NANOS
                    || recognition.filesAt(one.path).isOpen();
            if (quietNanos < IN_USE_NANOS) {
                schedule(one, POLL_NANOS);
            }
        }
        Attributes attributes = found.attributes()
                .modifiedAt(same == null ? one.writtenNanos : same.attributes().mtimeNanos());
        return new Item(
                found.inode(), found.diskName(), image, attributes, found.stamp(), true, true, isInUse, Set.of());
    }

    /// An image that is still on its way is not replaced, because none would ever arrive over a slow link.
    private void captureIfDue(Database one, @Nullable IndexRecord record, boolean isStored) {
        long nowNanos = clock.getAsLong();
        long restNanos = one.failures > 0 ? one.retryNanos - nowNanos : 0;
        if (one.satisfied == one.demanded && isStored) {
            boolean isSent = record != null && record.content().equals(one.image);
            restNanos = Math.max(restNanos, isSent ? budget.restNanos(one.file, nowNanos) : POLL_NANOS);
        }
        if (restNanos > 0 || workers >= WORKERS_MAX) {
            schedule(one, Math.max(restNanos, RETRY_NANOS));
            return;
        }
        long demanded = one.demanded;
        long settledNanos = proof.nowNanos() - SETTLE_NANOS;
        boolean mayLock = one.failures >= UNLOCKED_ATTEMPTS;
        Content previous = Objects.requireNonNullElse(one.image, new Content.Directory());
        Capture capture = new Capture(recognition.filesAt(one.path), stamp -> !proof.isChangedThisTick(stamp));
        one.isBusy = true;
        workers++;
        background.run(
                () -> attempt(capture, () -> mayLock && clock.getAsLong() - nowNanos < LOCK_NANOS_MAX, previous),
                attempt -> {
                    one.isBusy = false;
                    workers--;
                    one.error = attempt.error();
                    one.failures = attempt.image().isPresent() ? 0 : one.failures + 1;
                    one.retryNanos = clock.getAsLong()
                            + (RETRY_NANOS << Math.min(one.failures / UNLOCKED_ATTEMPTS, DOUBLINGS_MAX));
                    attempt.image()
                            .filter(image -> one.file.equals(DatabaseRecognition.identity(
                                    one.path, image.stamps().main())))
                            .ifPresent(image -> {
                                captured(
                                        one,
                                        image,
                                        image.stamps().all().allMatch(stamp -> proof.isOlderThan(stamp, settledNanos)));
                                one.imageSinceNanos = one.outdatedSinceNanos;
                                one.outdatedSinceNanos = nowNanos;
                                one.satisfied = Math.max(one.satisfied, demanded);
                            });
                    schedule(one, 0);
                });
    }

    /// Both fields are empty if a program has interfered.
    private record Attempt(
            Optional<DatabaseImages.Image> image, @Nullable String error) {}

    private Attempt attempt(Capture capture, BooleanSupplier mayLock, Content previous) {
        try {
            return new Attempt(contents.images().stage(capture, mayLock, previous), null);
        } catch (IOException failure) {
            boolean isMoved = failure instanceof FolderException refused && refused.errno() == Errno.NOT_FOUND;
            return new Attempt(Optional.empty(), isMoved ? null : failure.getMessage());
        }
    }

    private void captured(Database one, DatabaseImages.Image image, boolean isSettled) {
        DatabaseNotes.Note note = notes.of(one.file);
        IndexRecord record = folder.index().record(one.file);
        if (record != null && note.placing() == checksum(image.content())) {
            // This node was interrupted while it wrote this image, so the image is not an edit.
            folder.index().put(record.holding(image.content(), note.placed()).openBy(Writer.NONE));
        }
        if (!image.content().equals(one.image)) {
            one.writtenNanos = image.stamps().mtimeNanos();
        }
        if (one.image != null || record == null || !record.content().equals(image.content())) {
            budget.spend(one.file, image, clock.getAsLong());
        }
        one.image = image.content();
        one.isSeen = false;
        notes.put(one.file, note.proving(isSettled ? image.stamps().proofOf(image.content()) : 0));
    }

    private static long checksum(Content image) {
        return new Checksum().add(image).value();
    }

    // --- placing ---

    /// Returns whether the database has no change that the [Observation] lacks. If it may have one, it is
    /// captured.
    public boolean isScanned(RelativePath path, DatabaseFiles.Stamps stamps) {
        Database one = at(path, stamps.main());
        boolean isScanned = !one.isBusy && one.isSeen && one.image != null && isProven(one, stamps, one.image);
        if (!isScanned && !one.isBusy && one.satisfied == one.demanded) {
            one.demanded++;
            schedule(one, SETTLE_NANOS);
        }
        return isScanned;
    }

    /// Returns whether a worker is reading or writing the database.
    public boolean isBusy(Inode file) {
        Database one = databases.get(file.withoutName());
        return one != null && one.isBusy;
    }

    /// Returns the live databases in a directory, at any depth.
    public List<Item> below(RelativePath directory) {
        return databases.values().stream()
                .filter(one -> pathOf(one).startsWith(directory))
                .map(one -> folder.observation().item(one.file))
                .filter(Objects::nonNull)
                .toList();
    }

    /// Makes a file live that this node is about to rename to the path.
    public void add(RelativePath path, Stamp stamp) {
        Database one = at(path, stamp);
        notes.put(one.file, DatabaseNotes.Note.NEW);
        schedule(one, SETTLE_NANOS + RETRY_NANOS);
    }

    /// Suspends the captures of a database until [#placed], because this node is about to change it.
    ///
    /// @param by the revision that the database gets, or null if it keeps its image
    public void placing(RelativePath path, Stamp stamp, @Nullable Entry by) {
        Database one = at(path, stamp);
        DatabaseNotes.Note note = notes.of(one.file);
        one.isBusy = true;
        if (by != null) {
            notes.put(
                    one.file, new DatabaseNotes.Note(note.proof(), checksum(by.content()), by.revision(), note.fork()));
        }
    }

    /// @param stamps the stat data with the new image, or empty if it was not written completely
    public void placed(RelativePath path, Stamp stamp, Content.File image, Optional<DatabaseFiles.Stamps> stamps) {
        Database one = at(path, stamp);
        one.isBusy = false;
        stamps.ifPresent(now -> {
            one.image = image;
            one.writtenNanos = now.mtimeNanos();
            notes.put(one.file, notes.of(one.file).proving(now.proofOf(image)));
        });
        schedule(one, 0);
    }
}
