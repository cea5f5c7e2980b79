package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.FolderTrees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Keeps other changes from overtaking a database that has transactions which are not sent yet. Only the control loop
/// uses this class.
///
/// | change | waits for | until |
/// |---|---|---|
/// | a symlink, or the rename of a directory | a closed database at or below it | a demanded image is sent |
/// | a new file, which may be a marker | a closed database in or below its directory that is being built | the same |
/// | another rename, a deletion | a database in its volume or top-level directory, or at the top | the next image |
///
/// The changes of the last row share the commit of that image. They demand it only if later changes or a barrier
/// would have to wait for them. Nothing waits for a database whose captures fail.
final class DatabaseOrder {
    /// A database that is closed more often than this without a rest serves requests, unless it is new.
    private static final int BUILD_CLOSES_MAX = 8;
    /// The number of times that new files may demand an image, until the database has been at rest.
    private static final int MARKERS_MAX = 8;

    /// A program renames a file within this time before or after the transaction that records it.
    private static final long RELATED_NANOS = 1_000_000_000;
    /// The number of images in a row that ignore the budget because their predecessor was doubtful.
    private static final int FOLLOW_UPS_MAX = 2;

    private static final Name VOLUMES = Name.of("volumes");

    private final FolderTrees trees;
    private final LiveDatabases live;
    private final ClosedDatabases closed;
    private final LongSupplier clock;
    /// Since when each pending change that may depend on a database is known.
    private Map<Inode, Since> known = new HashMap<>();
    /// When the deletion began that is too large for one plan.
    private Optional<Since> bulkSince = Optional.empty();

    /// The changes that a `sync` barrier is waiting for.
    private final Set<Inode> hurried = new HashSet<>();

    /// @param moment when the file was first seen with this path, see [LiveDatabases#moment]
    /// @param nanos when the file's change began to wait
    private record Since(RelativePath path, long moment, long nanos) {}

    /// How far the transactions of one database have got. Each number is a [moment][LiveDatabases#moment]. An
    /// image contains all transactions that were open or had ended at its moment.
    static final class Progress {
        private final boolean isNew;
        /// The moment of the latest image, of the latest one that is proposed, and of the latest one that is
        /// proposed as no longer in use.
        private long image;

        private long sent;
        private long finished;
        /// When the last successful capture began, even if a transaction was open.
        private long captured;

        private long capturedNanos;
        private long captureEndNanos;
        /// Whether a rename or deletion was so close to the latest capture that its transaction may be on the other
        /// side of the image.
        private boolean isDoubtful;

        private int followUps;

        private int closes;
        private int markers;
        private boolean isAwaited;
        private boolean isFinishWanted;

        /// @param isNew whether the file has not been replicated before
        Progress(boolean isNew) {
            this.isNew = isNew;
        }

        void captured(long moment, long begunNanos, long endNanos, boolean isAfterTransaction) {
            followUps = needsFollowUp() ? followUps + 1 : 0;
            isDoubtful = false;
            captureEndNanos = endNanos;

            captured = moment;
            capturedNanos = begunNanos;
            image = isAfterTransaction ? moment : image;
        }

        /// Returns whether the next image is due as soon as the database pauses.
        boolean needsFollowUp() {
            return isDoubtful && followUps < FOLLOW_UPS_MAX;
        }

        private boolean isNearCapture(long nanos) {
            return captured > 0 && capturedNanos - nanos < RELATED_NANOS && nanos - captureEndNanos < RELATED_NANOS;
        }

        void closed() {
            closes = Math.min(closes + 1, BUILD_CLOSES_MAX);
        }

        /// Returns whether other changes are waiting for the database.
        boolean isAwaited() {
            return isAwaited;
        }

        /// Returns whether the image is proposed as finished as soon as the database is closed. The other servers make
        /// the rename of a directory wait only for such an image.
        boolean isFinishWanted() {
            return isFinishWanted;
        }
    }

    DatabaseOrder(FolderTrees trees, LiveDatabases live, LongSupplier clock) {
        this.trees = trees;
        this.live = live;
        this.closed = new ClosedDatabases(trees.disk());
        this.clock = clock;
    }

    /// See [LiveFiles#holds].
    LiveFiles.Holds holds(List<PendingChange<Inode>> changes, Predicate<Inode> isReady, boolean isPartial) {
        Round round = new Round(changes, isReady);
        bulkSince = Optional.of(bulkSince.orElse(round.now)).filter(_ -> isPartial);
        changes.forEach(round::decide);
        round.end();
        return new LiveFiles.Holds(round.held, round.together);
    }

    /// See [LiveFiles#hurry].
    void hurry(Set<Inode> files) {
        trees.backlog()
                .requestPlanIf(hurried.addAll(
                        known.keySet().stream().filter(files::contains).toList()));
    }

    /// Returns the directory within which renames and deletions wait for a database.
    private static RelativePath scopeOf(RelativePath database) {
        List<Name> directories = database.parent().names();
        boolean isInVolume = directories.size() > 1 && directories.getFirst().equals(VOLUMES);
        return new RelativePath(directories.subList(0, Math.min(directories.size(), isInVolume ? 2 : 1)));
    }

    /// One evaluation, for one reconciliation plan.
    private final class Round {
        private final List<PendingChange<Inode>> changes;
        private final Predicate<Inode> isReady;
        private final Since now = new Since(RelativePath.ROOT, live.moment(), clock.getAsLong());
        private final Map<Inode, HoldReason> held = new HashMap<>();
        private final Set<Inode> together = new HashSet<>();
        private final Map<Inode, Since> stillKnown = new HashMap<>();
        private final Map<RelativePath, List<LiveDatabase>> atOrBelow = new HashMap<>();
        private final Map<RelativePath, List<LiveDatabase>> byScope = new HashMap<>();
        private final Map<LiveDatabase, State> states = new HashMap<>();
        private final Set<LiveDatabase> awaited = new HashSet<>();
        private final Set<LiveDatabase> released = new HashSet<>();
        /// The changed plain files that have SQLite's header, by their scope. Null until a change needs them.
        private @Nullable Map<RelativePath, List<PendingChange<Inode>>> plain;

        private enum State {
            OPEN,
            CLOSED,
            /// Another file has taken the database's name, and has not been scanned yet.
            REPLACED,
            /// Nothing waits for the database, because it is missing or cannot be captured.
            FAILED
        }

        private Round(List<PendingChange<Inode>> changes, Predicate<Inode> isReady) {
            this.changes = changes;
            this.isReady = isReady;
        }

        private void decide(PendingChange<Inode> change) {
            ChangeKind kind = change.kind();
            if (kind == ChangeKind.SKIPPED || kind == ChangeKind.OPEN_FILE || kind == ChangeKind.NEW_DIRECTORY) {
                return;
            }
            if (byScope.isEmpty()) {
                live.all().forEach(this::enter);
            }
            IndexRecord record =
                    kind == ChangeKind.DELETION ? null : trees.index().record(change.subject());
            Item item = record == null ? null : trees.observation().item(change.subject());
            boolean isRenamed =
                    record != null && item != null && !item.diskName().equals(record.diskName());
            Optional<RelativePath> release = switch (kind) {
                case SYMLINK -> change.place().target();
                case NEW_FILE -> Optional.of(change.path().parent());
                default ->
                    Optional.of(change.path())
                            .filter(_ ->
                                    isRenamed && item != null && item.content().isDirectory());
            };
            for (LiveDatabase one : release.map(atOrBelow::get).orElse(List.of())) {
                awaitRelease(change, one);
            }
            if (record != null && isRenamed) {
                boolean isNameTaken = trees.observation().at(record.diskName()) != null;
                awaitNextImages(change, change.path(), isNameTaken);
                Optional.ofNullable(trees.index().path(record))
                        .ifPresent(from -> awaitNextImages(change, from, isNameTaken));
            } else if (kind == ChangeKind.DELETION) {
                awaitNextImages(change, change.path(), false);
            }
        }

        private void enter(LiveDatabase one) {
            RelativePath path = live.pathOf(one);
            byScope.computeIfAbsent(scopeOf(path), _ -> new ArrayList<>()).add(one);
            for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
                atOrBelow.computeIfAbsent(at, _ -> new ArrayList<>()).add(one);
            }
            atOrBelow.computeIfAbsent(RelativePath.ROOT, _ -> new ArrayList<>()).add(one);
        }

        private void awaitRelease(PendingChange<Inode> change, LiveDatabase one) {
            Progress progress = one.progress;
            boolean isMarker = change.kind() == ChangeKind.NEW_FILE;
            if (one.file.equals(change.subject().withoutName())
                    || (isMarker && !progress.isNew && progress.closes >= BUILD_CLOSES_MAX)
                    || stateOf(one) != State.CLOSED) {
                return;
            }
            Since since = since(change);
            boolean isCaptured = progress.image >= since.moment();
            if (progress.finished >= since.moment()
                    || (change.kind() != ChangeKind.SYMLINK && isOverdue(one, since))
                    || (isMarker && !isCaptured && !one.isDemanded() && progress.markers >= MARKERS_MAX)) {
                return;
            }
            if (!isCaptured && !one.isDemanded()) {
                progress.markers += isMarker ? 1 : 0;
                live.demand(one, 0);
            } else if (!progress.isFinishWanted) {
                live.schedule(one, 0);
            }
            released.add(one);
            awaited.add(one);
            held.put(change.subject(), HoldReason.CAPTURE);
        }

        private void awaitNextImages(PendingChange<Inode> change, RelativePath path, boolean isNameTaken) {
            if (plain == null) {
                plain = closed.among(changes).stream().collect(Collectors.groupingBy(one -> scopeOf(one.path())));
            }
            for (RelativePath at = path.parent(); !byScope.isEmpty() || !plain.isEmpty(); at = at.parent()) {
                plain.getOrDefault(at, List.of()).forEach(database -> awaitPlain(change, database));
                for (LiveDatabase one : byScope.getOrDefault(at, List.of())) {
                    awaitNextImage(
                            change,
                            one,
                            isNameTaken || change.ordered().isPresent() || hurried.contains(change.subject()));
                }
                if (at.isRoot()) {
                    return;
                }
            }
        }

        /// The change follows a plain file in a later commit. An ordered directory has its own order for such files.
        private void awaitPlain(PendingChange<Inode> change, PendingChange<Inode> database) {
            boolean isBlocked = database.obstacle()
                    .filter(one -> !one.reason().isTemporary())
                    .isPresent();
            if (!isBlocked
                    && database.ordered().isEmpty()
                    && !closed.replacedBy(database).equals(Optional.of(change.subject()))) {
                holdBriefly(change);
            }
        }

        private void holdBriefly(PendingChange<Inode> change) {
            if (now.nanos() - since(change).nanos() < OrderRules.SLOW_NANOS_MAX) {
                held.putIfAbsent(change.subject(), HoldReason.NEXT_CAPTURE);
            }
        }

        /// @param isUrgent whether later changes or a barrier depend on this one
        private void awaitNextImage(PendingChange<Inode> change, LiveDatabase one, boolean isUrgent) {
            if (one.file.equals(change.subject().withoutName()) || stateOf(one) == State.FAILED) {
                return;
            }
            Since since = since(change);
            if (stateOf(one) == State.REPLACED) {
                holdBriefly(change);
                return;
            }
            if (!one.progress.isDoubtful && one.progress.isNearCapture(since.nanos())) {
                one.progress.isDoubtful = true;
                live.schedule(one, 0);
            }
            if (one.progress.sent >= since.moment() || isOverdue(one, since)) {
                return;
            }
            boolean isCaptured = one.progress.image >= since.moment();
            List<Inode> images = live.items(one).stream()
                    .filter(item -> item.isRead() && item.content().equals(one.image))
                    .map(Item::inode)
                    .filter(isReady)
                    .toList();
            if (isCaptured && !images.isEmpty()) {
                together.addAll(images);
                together.add(change.subject());
                return;
            }
            if (isUrgent && !isCaptured && !one.isDemanded() && one.progress.captured < since.moment()) {
                live.demand(one, 0);
            }
            awaited.add(one);
            held.putIfAbsent(change.subject(), isUrgent ? HoldReason.CAPTURE : HoldReason.NEXT_CAPTURE);
        }

        /// Returns whether the database was captured after the change, but a transaction has stayed open for a
        /// minute, or the image has not been sent for as long.
        private boolean isOverdue(LiveDatabase one, Since since) {
            long waitingSinceNanos = one.progress.image >= since.moment() ? one.progress.capturedNanos : since.nanos();
            return one.progress.captured > 0
                    && one.progress.capturedNanos - since.nanos() >= 0
                    && now.nanos() - waitingSinceNanos >= OrderRules.SLOW_NANOS_MAX;
        }

        /// A large deletion reaches the plans in parts. All count from the first one, so that one image is enough.
        private Since since(PendingChange<Inode> change) {
            Since first = change.kind() == ChangeKind.DELETION ? bulkSince.orElse(now) : now;
            Since before = known.getOrDefault(change.subject(), first);
            return stillKnown.computeIfAbsent(
                    change.subject(),
                    _ -> before.path().equals(change.path())
                            ? before
                            : new Since(change.path(), first.moment(), before.nanos()));
        }

        private State stateOf(LiveDatabase one) {
            return states.computeIfAbsent(one, _ -> Io.orElse(() -> examine(one), State.FAILED));
        }

        /// Brings the progress up to date, from the files as they are now. Their events may still be queued.
        private State examine(LiveDatabase one) throws IOException {
            DatabaseFiles files = new DatabaseFiles(trees.disk().root(), live.pathOf(one));
            DatabaseFiles.Stamps stamps = files.stamps();
            Inode file = LiveDatabases.identity(files.path(), stamps.main());
            if (!file.equals(one.file)) {
                return trees.observation().item(file) == null && live.of(file) == null ? State.REPLACED : State.FAILED;
            }
            if (one.failures.isStuck()) {

                return State.FAILED;
            }
            Progress progress = one.progress;
            // While this node writes another server's image, no local transaction is possible.
            if (one.worker == LiveDatabase.Worker.UPDATES || (one.isProven(stamps) && !files.isInTransaction())) {
                progress.image = now.moment();
            }
            for (IndexRecord sent : live.sentRecords(one)) {
                if (sent.content().equals(one.image) || one.worker == LiveDatabase.Worker.UPDATES) {
                    progress.sent = progress.image;
                    progress.finished = sent.writer().isMidway() ? progress.finished : progress.image;
                }
            }
            return progress.finished != now.moment() && files.isOpen() ? State.OPEN : State.CLOSED;
        }

        private void end() {
            known = stillKnown;
            hurried.retainAll(known.keySet());
            for (LiveDatabase one : live.all()) {
                one.progress.isAwaited = awaited.contains(one);
                one.progress.isFinishWanted = released.contains(one);
            }
        }
    }
}
