package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.DatabaseImages;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.sqlite.Capture;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.StampProof;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Scans the databases. The content of such a file is its latest image, which a worker captures at the pace of the
/// [CaptureBudget]. An image stays valid while the database changes, so it is never read twice. Only the control loop
/// uses this class.
final class DatabaseCaptures {
    /// A closed database is *in use* for this long after a write, because a program may connect for each request.
    static final long IN_USE_NANOS = 10_000_000_000L;

    static final long POLL_NANOS = 1_000_000_000;
    /// After a failed capture, a database that has been unchanged for this long is tried regardless of the budget.
    private static final long QUIET_NANOS = 2_000_000_000;

    /// After this long without a write, a program has probably finished a series of related changes.
    private static final long PAUSE_NANOS = 300_000_000;

    private static final int WORKERS_MAX = 4;

    private final ObservedFolder folder;
    private final LiveDatabases live;
    private final ContentStore contents;
    private final StampProof proof;
    private final LongSupplier clock;
    private final Background background;
    private final Runnable ended;
    private final CaptureBudget budget = new CaptureBudget();
    private int workers;

    /// @param ended runs after each capture that other changes may be waiting for
    DatabaseCaptures(
            ObservedFolder folder,
            LiveDatabases live,
            ContentStore contents,
            SqliteDatabases.Timing timing,
            Background background,
            Runnable ended) {
        this.folder = folder;
        this.live = live;
        this.contents = contents;
        this.proof = timing.proof();
        this.clock = timing.clock();
        this.background = background;
        this.ended = ended;
    }

    CaptureBudget budget() {
        return budget;
    }

    /// Records the latest image of a database in the [Observation], and arranges for the next image.
    ///
    /// @param found the file as it is now, unread
    ScanResult scan(LiveDatabase one, Item found, DatabaseFiles.Stamps stamps) throws IOException {
        IndexRecord record = folder.index().record(found.inode());
        if (one.image == null) {
            resume(one, record, stamps);
        }
        Content.File image = one.image;
        boolean isStored = image != null && contents.isStored(image.digest());
        one.outdatedSinceNanos = one.isOutdated ? one.outdatedSinceNanos : clock.getAsLong();
        one.isOutdated = !isStored || !one.isProven(stamps);
        boolean isRenamed = record != null && !record.diskName().equals(found.diskName());
        Item seen = folder.observation().item(found.inode());
        if (isRenamed && (seen == null || !seen.diskName().equals(found.diskName()))) {
            one.demanded++;
        }
        if (!one.isOutdated) {
            one.satisfied = one.demanded;
            one.failures.clear();
            budget.settled(one.file);
        } else if (!one.isBusy()) {
            captureIfDue(one, stamps, isStored);
        }
        live.store(one, kind -> kind);
        // Until its first capture, a database that was a plain file has the content of its record.
        Content content = image != null ? image : record != null && !one.isDemanded() ? record.content() : null;
        boolean isShown = content != null && !(isRenamed && one.isDemanded());
        one.isSeen = image != null && isShown;
        FileKind kind = (record == null ? FileKind.Database.NEW : LiveDatabases.kindOf(record)).proven(one.proof);
        folder.observation()
                .see(content != null && isShown ? item(one, content, found.of(kind), record) : found.of(kind));
        return one.failures
                .last()
                .filter(failure -> failure.hindrance().isEmpty())
                .<ScanResult>map(failure -> new ScanResult.Unreadable(failure.reason()))
                .orElse(new ScanResult.Live(one.isDemanded()));
    }

    /// Takes over the recorded image if the files have not changed since, as after a restart.
    private static void resume(LiveDatabase one, @Nullable IndexRecord record, DatabaseFiles.Stamps stamps) {
        if (record != null
                && record.content() instanceof Content.File recorded
                && LiveDatabases.kindOf(record).proof() == stamps.proofOf(recorded)) {
            one.image = recorded;
            one.proof = stamps.proofOf(recorded);
            one.writtenNanos = record.attributes().mtimeNanos();
        }
    }

    /// A checkpoint changes the mtime but not the image, so the mtime counts only together with a new image.
    private Item item(LiveDatabase one, Content image, Item found, @Nullable IndexRecord record) throws IOException {
        IndexRecord same = record != null && record.content().equals(image) ? record : null;
        boolean isInUse = false;
        if (same == null || same.writer().isOpen()) {
            boolean isRecent = Math.abs(proof.nowNanos() - one.writtenNanos) < IN_USE_NANOS;
            isInUse = ((one.isOutdated || isRecent) && !one.progress.isFinishWanted())
                    || new DatabaseFiles(folder.root(), one.path).isOpen();
            if (isRecent) {
                live.schedule(one, POLL_NANOS);
            }
        }
        Attributes attributes = found.attributes()
                .modifiedAt(same == null ? one.writtenNanos : same.attributes().mtimeNanos());
        return new Item(
                found.inode(),
                found.diskName(),
                image,
                attributes,
                found.stamp(),
                true,
                true,
                isInUse,
                Set.of(),
                found.kind());
    }

    private void captureIfDue(LiveDatabase one, DatabaseFiles.Stamps stamps, boolean isStored) {
        long nowNanos = clock.getAsLong();
        long restNanos =
                Math.max(one.failures.restNanos(nowNanos), one.isDemanded() ? 0 : pauseNanos(one, stamps, isStored));
        if (restNanos > 0 || workers >= WORKERS_MAX) {
            live.schedule(one, Math.max(restNanos, LiveDatabases.RETRY_NANOS));
            return;
        }
        Begun begun =
                new Begun(one.demanded, live.moment(), nowNanos, proof.nowNanos() - LiveDatabases.SETTLE_NANOS, stamps);
        Content previous = Objects.requireNonNullElse(one.image, new Content.Directory());
        Capture capture = new Capture(
                new DatabaseFiles(folder.root(), one.path), stamp -> !proof.isChangedThisTick(stamp), clock);
        one.worker = LiveDatabase.Worker.CAPTURES;
        workers++;
        background.run(() -> attempt(capture, previous, stamps), result -> {
            one.worker = LiveDatabase.Worker.NONE;
            workers--;
            result.image()
                    .filter(image -> one.file.equals(LiveDatabases.identity(
                            one.path, image.source().stamps().main())))
                    .ifPresent(image -> captured(one, image, begun));
            result.failure().ifPresent(failure -> failed(one, failure, begun));
            live.schedule(one, result.failure().isEmpty() && result.image().isEmpty() ? LiveDatabases.RETRY_NANOS : 0);
            if (one.progress.isAwaited()) {
                ended.run();
            }
        });
    }

    /// Returns how long a capture that nobody has demanded has to wait.
    private long pauseNanos(LiveDatabase one, DatabaseFiles.Stamps stamps, boolean isStored) {
        long restNanos = budget.restNanos(one.file, !stamps.equals(one.capturedStamps), clock.getAsLong());
        CaptureFailures.Failure failure = one.failures.last().orElse(null);
        if (failure != null) {
            boolean hasCalmedDown = !stamps.equals(failure.stamps()) && isUnchangedFor(stamps, QUIET_NANOS);
            return one.failures.isStuck() && failure.wasCostly() && !hasCalmedDown
                    ? Math.min(restNanos, POLL_NANOS)
                    : 0;
        }
        if (one.image != null && !isStored) {
            return 0;
        }
        // An image that is still on its way is not replaced, because none would ever arrive over a slow link.
        if (live.isOnItsWay(one)) {
            return POLL_NANOS;
        }
        if (one.progress.needsFollowUp() && !stamps.equals(one.capturedStamps)) {
            return isUnchangedFor(stamps, PAUSE_NANOS) ? 0 : Math.min(restNanos, PAUSE_NANOS);
        }
        return restNanos;
    }

    private boolean isUnchangedFor(DatabaseFiles.Stamps stamps, long nanos) {
        return stamps.all().allMatch(stamp -> proof.isOlderThan(stamp, proof.nowNanos() - nanos));
    }

    /// The state at the start of a capture.
    ///
    /// @param settledNanos stat data from before this time, in nanoseconds since 1970, prove the image
    private record Begun(long demanded, long moment, long nanos, long settledNanos, DatabaseFiles.Stamps stamps) {}

    /// Both fields are empty if the file was renamed or deleted meanwhile.
    private record Ended(Optional<DatabaseImages.Image> image, Optional<CaptureFailures.Failure> failure) {}

    private Ended attempt(Capture capture, Content previous, DatabaseFiles.Stamps stamps) {
        try {
            DatabaseImages.Attempt attempt = contents.images().stage(capture, previous);
            return new Ended(attempt.image(), attempt.hindrance().map(one -> CaptureFailures.Failure.of(one, stamps)));
        } catch (IOException error) {
            boolean isMoved = error instanceof FolderException refused && refused.errno() == Errno.NOT_FOUND;
            return new Ended(
                    Optional.empty(),
                    Optional.of(new CaptureFailures.Failure(Causes.message(error), Optional.empty(), stamps))
                            .filter(_ -> !isMoved));
        }
    }

    private void failed(LiveDatabase one, CaptureFailures.Failure failure, Begun begun) {
        one.failures.add(failure, clock.getAsLong());
        if (failure.wasCostly()) {
            budget.spend(one.file, begun.stamps().main().sizeBytes(), clock.getAsLong());
        }
        if (one.failures.isStuck()) {
            one.satisfied = Math.max(one.satisfied, begun.demanded());
        }
    }

    private void captured(LiveDatabase one, DatabaseImages.Image image, Begun begun) {
        Content.File content = image.content();
        DatabaseFiles.Stamps stamps = image.source().stamps();
        for (IndexRecord record : live.records(one)) {
            // If this node was interrupted while it wrote this image, the image is not an edit.
            LiveDatabases.kindOf(record)
                    .update()
                    .filter(update -> update.checksum() == checksum(content))
                    .ifPresent(update -> folder.index()
                            .put(record.holding(content, update.revision()).openBy(Writer.NONE)));
        }
        if (!content.equals(one.image)) {
            one.writtenNanos = stamps.mtimeNanos();
        }
        if (one.image != null
                || live.records(one).stream()
                        .noneMatch(record -> record.content().equals(content))) {
            // A receiver stores the image, and writes the changed pages to the journal and to the database. The first
            // image has no predecessor to tell which pages those are.
            long changedBytes = one.image == null ? 0 : image.changedBytes();
            budget.spend(one.file, content.sizeBytes() + 2 * changedBytes, clock.getAsLong());
        }
        one.image = content;
        one.proof = stamps.all().allMatch(stamp -> proof.isOlderThan(stamp, begun.settledNanos()))
                ? stamps.proofOf(content)
                : 0;
        one.capturedStamps = stamps;
        one.isSeen = false;
        one.imageSinceNanos = one.outdatedSinceNanos;
        one.outdatedSinceNanos = begun.nanos();
        one.satisfied = Math.max(one.satisfied, begun.demanded());
        one.failures.clear();
        one.progress.captured(
                begun.moment(), begun.nanos(), clock.getAsLong(), image.source().isAfterTransaction());
        live.store(one, kind -> kind.updating(Optional.empty()));
    }

    static long checksum(Content image) {
        return new Checksum().add(image).value();
    }

    /// Returns whether the database has no change that the [Observation] lacks. If it may have one, it is captured.
    boolean isScanned(LiveDatabase one, DatabaseFiles.Stamps stamps) {
        boolean isScanned = !one.isBusy() && one.isSeen && one.isProven(stamps);
        if (!isScanned && !one.isBusy() && !one.isDemanded() && !one.failures.isStuck()) {
            live.demand(one, LiveDatabases.SETTLE_NANOS);
        }
        return isScanned;
    }
}
