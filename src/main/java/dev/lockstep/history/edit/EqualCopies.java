package dev.lockstep.history.edit;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Deletes conflict copies that have the same content as their original file. The deleted copies remain in the
/// history. Thread-safe.
///
/// If the two files become equal within a minute after the conflict, the copy is deleted immediately. This
/// typically happens when the same software archive is unpacked on several nodes. If the files become equal
/// later, a person may be testing or merging them. The copy is then kept until the files have been equal for a
/// day.
///
/// Only the leader proposes these deletions. Each deletion is conditional on both entries being unchanged, so a
/// duplicate from a former leader does no harm. A new leader compares all copies once, and afterwards compares
/// only the copies that a commit may have made equal.
public final class EqualCopies {
    /// The number of conflict copies or journal records that are read at a time. This also limits the number of
    /// pending proposals.
    private static final int PAGE = 256;

    private static final Duration YOUNG = Duration.ofMinutes(1);
    private static final Duration EQUAL_FOR = Duration.ofDays(1);

    /// The maximum number of history records that are read for one path.
    private static final int RECORDS_MAX = 100;

    /// The initial position, at which no conflict copy has been compared yet.
    private static final Position START = new Position(null, -1);

    private final Catalog catalog;
    private final BooleanSupplier leads;
    private final Function<Change, CompletableFuture<Optional<Outcome>>> proposals;
    private final Executor worker;
    private final InstantSource clock;
    private final AtomicBoolean isReviewDue = new AtomicBoolean();

    private final AtomicReference<Phase> activity = new AtomicReference<>(Phase.IDLE);
    /// How far the comparison of conflict copies with their originals has progressed. Only the worker's tasks use
    /// this field, and they never run concurrently.
    private Position position = START;

    private enum Phase {
        IDLE,
        BUSY,
        /// A comparison is running, and new commits have been applied since it began.
        BEHIND
    }

    /// How far the comparison of conflict copies with their originals has progressed.
    ///
    /// @param copy the last compared conflict copy during a pass over all copies; null at other times
    /// @param logIndex the log index up to which the commits have been checked for copies that became equal
    private record Position(@Nullable EntryId copy, long logIndex) {}

    /// @param isLast whether the comparison has reached the last commit in the catalog
    private record Page(List<Change> deletions, Position end, boolean isLast) {
        private Page(Catalog.View view, List<Change> deletions, Position end) {
            this(deletions, end, end.copy() == null && end.logIndex() == view.appliedIndex());
        }
    }

    /// @param leads reports whether this node is the leader
    /// @param proposals proposes a change. The result is empty if the change cannot be proposed at the moment
    /// @param worker runs the comparisons
    public EqualCopies(
            Catalog catalog,
            BooleanSupplier leads,
            Function<Change, CompletableFuture<Optional<Outcome>>> proposals,
            Executor worker,
            InstantSource clock) {
        this.catalog = catalog;
        this.leads = leads;
        this.proposals = proposals;
        this.worker = worker;
        this.clock = clock;
    }

    /// Call this after the catalog has applied a log entry. A new leader always begins its term by committing a
    /// log entry, so the comparison also starts after each election.
    public void passed() {
        if (catalog.read(Catalog.View::conflictCopyCount) > 0 && activity.getAndSet(Phase.BEHIND) == Phase.IDLE) {
            worker.execute(this::compare);
        }
    }

    /// Compares all conflict copies with their originals again. A copy is deleted if it has been equal to its
    /// original for long enough.
    public void review() {
        isReviewDue.set(true);
        passed();
    }

    private void compare() {
        activity.set(Phase.BUSY);
        position = isReviewDue.getAndSet(false) ? START : position;
        if (!leads.getAsBoolean()) {
            position = START;
            rest();
            return;
        }
        Page page = catalog.walk(view -> next(view, position));
        List<CompletableFuture<Optional<Outcome>>> decided =
                page.deletions().stream().map(proposals).toList();
        var _ = CompletableFuture.allOf(decided.toArray(CompletableFuture[]::new))
                .thenRunAsync(() -> compared(page, decided), worker);
    }

    private void compared(Page page, List<CompletableFuture<Optional<Outcome>>> decided) {
        // A proposal is rejected if too many other changes are pending. The comparison is retried when those
        // changes are committed.
        boolean isProposed = decided.stream().allMatch(outcome -> outcome.join().isPresent());
        position = isProposed ? page.end() : position;
        if (isProposed && !page.isLast()) {
            compare();
        } else {
            rest();
        }
    }

    private void rest() {
        if (!activity.compareAndSet(Phase.BUSY, Phase.IDLE)) {
            worker.execute(this::compare);
        }
    }

    // --- comparing ---

    private Page next(Catalog.View view, Position from) {
        if (from.copy() != null) {
            return copies(view, from.copy(), from.logIndex());
        }
        boolean isJournalLonger = view.appliedIndex() - from.logIndex() > view.conflictCopyCount();
        return from.logIndex() < view.journalSince() || isJournalLonger
                ? copies(view, EntryId.ROOT, view.appliedIndex())
                : changes(view, from.logIndex());
    }

    private Page copies(Catalog.View view, EntryId after, long logIndex) {
        List<Entry> copies = view.conflictCopies(after, PAGE);
        List<Change> deletions = new ArrayList<>();
        copies.forEach(copy -> deletion(view, copy).ifPresent(deletions::add));
        return new Page(
                view,
                deletions,
                new Position(copies.size() < PAGE ? null : copies.getLast().id(), logIndex));
    }

    private Page changes(Catalog.View view, long after) {
        List<JournalLine> lines = view.journal(after, PAGE);
        List<Change> deletions = new ArrayList<>();
        Consumer<Entry> compare = copy -> deletion(view, copy).ifPresent(deletions::add);
        lines.stream()
                .map(line -> line.entry().id())
                .distinct()
                .map(view::entry)
                .forEach(entry -> {
                    if (entry != null && entry.isConflictCopy()) {
                        compare.accept(entry);
                    } else if (entry != null && !entry.content().isDirectory()) {
                        view.forEachConflictCopy(entry, compare);
                    }
                });
        long end = JournalLine.isFull(lines, PAGE) ? lines.getLast().logIndex() : view.appliedIndex();
        return new Page(view, deletions.stream().distinct().toList(), new Position(null, end));
    }

    /// @return a change that deletes the conflict copy. The result is empty if the copy differs from the
    ///     original, if a user has moved the copy, or if the two files have not been equal for long enough
    private Optional<Change> deletion(Catalog.View view, Entry copy) {
        Optional<Entry> original = Conflicts.original(view, copy)
                .filter(file -> file.content().equals(copy.content()) || wasJustEqual(view, copy, file));
        boolean isMoved = original.isPresent()
                && view.latest(copy)
                        .filter(record -> record.what() == HistoryRecord.What.MOVED)
                        .isPresent();
        if (original.isEmpty() || copy.content().isDirectory() || isMoved || !isDue(view, copy, original.get())) {
            return Optional.empty();
        }
        Change.Expected unchangedCopy = expected(view, copy);
        Change deletion = new Change.Delete(copy.id(), copy.revision(), unchangedCopy.entryPath());
        return Optional.of(
                new Change.Conditional(List.of(unchangedCopy, expected(view, original.get())), List.of(deletion)));
    }

    /// Returns whether the conflict copy is less than a minute old, and the original file had the same content at
    /// some time after the conflict. Checking only the current content is not enough, because the next deployment
    /// may already have replaced the original.
    private boolean wasJustEqual(Catalog.View view, Entry copy, Entry original) {
        boolean isYoung = view.latest(copy)
                .filter(made -> made.what() == HistoryRecord.What.CONFLICT_COPY)
                .filter(made -> Math.abs(clock.millis() - made.by().clockMillis()) < YOUNG.toMillis())
                .isPresent();
        return isYoung
                && view.history(Objects.requireNonNull(view.path(original.id())), RECORDS_MAX).stream()
                        .filter(record -> record.entry().equals(original.id())
                                && record.revision().compareTo(copy.revision()) > 0)
                        .flatMap(record -> record.state().stream())
                        .anyMatch(state -> state.content().equals(copy.content()));
    }

    private boolean isDue(Catalog.View view, Entry copy, Entry original) {
        long equalMillis = Stream.of(copy, original)
                .flatMap(entry -> view.latest(entry).stream())
                .max(Comparator.comparing(HistoryRecord::revision))
                .map(record -> record.by().clockMillis())
                .orElse(0L);
        boolean wasYoung = view.history(Objects.requireNonNull(view.path(copy.id())), RECORDS_MAX).stream()
                .filter(record -> record.entry().equals(copy.id()) && record.what() == HistoryRecord.What.CONFLICT_COPY)
                .anyMatch(made -> Math.abs(equalMillis - made.by().clockMillis()) < YOUNG.toMillis());
        return wasYoung || clock.millis() - equalMillis >= EQUAL_FOR.toMillis();
    }

    private static Change.Expected expected(Catalog.View view, Entry entry) {
        EntryPath entryPath = view.entryPath(entry.parent(), entry.name());
        return new Change.Expected(entryPath, Optional.of(entry.id()), entry.revision());
    }
}
