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

/// Deletes conflict copies that have the same content as the file they conflict with. They remain in the history.
///
/// A copy that becomes equal in its first minute is deleted at once: the same release was unpacked on several nodes.
/// Later a person may be trying it out or merging, so it stays until it has been equal for a day.
///
/// Only the leader proposes these deletions, each on the condition that both entries are unchanged, so it does no
/// harm if an earlier leader proposes the same. Each new leader compares all copies once; then only those that a
/// commit may have made equal. Thread-safe.
public final class EqualCopies {
    /// Copies, or changes of the journal, that are read at a time. Also limits the undecided proposals.
    private static final int PAGE = 256;

    private static final Duration YOUNG = Duration.ofMinutes(1);
    private static final Duration EQUAL_FOR = Duration.ofDays(1);

    /// Of a copy, in which its first one is searched.
    private static final int RECORDS_MAX = 100;

    /// Nothing is compared yet.
    private static final Position START = new Position(null, -1);

    private final Catalog catalog;
    private final BooleanSupplier leads;
    private final Function<Change, CompletableFuture<Optional<Outcome>>> proposals;
    private final Executor worker;
    private final InstantSource clock;
    private final AtomicBoolean isReviewDue = new AtomicBoolean();

    private final AtomicReference<Phase> activity = new AtomicReference<>(Phase.IDLE);
    /// Used by one task of the worker at a time.
    private Position position = START;

    private enum Phase {
        IDLE,
        BUSY,
        /// Busy, and there were commits since the last comparison began.
        BEHIND
    }

    /// The progress of the comparison.
    ///
    /// @param copy     the last compared copy while all copies are being compared; otherwise null
    /// @param logIndex the changes up to this commit are compared
    private record Position(@Nullable EntryId copy, long logIndex) {}

    /// @param isLast whether everything is compared up to the catalog's last commit
    private record Page(List<Change> deletions, Position end, boolean isLast) {
        private Page(Catalog.View view, List<Change> deletions, Position end) {
            this(deletions, end, end.copy() == null && end.logIndex() == view.appliedIndex());
        }
    }

    /// @param leads     whether this node is the leader
    /// @param proposals proposes a change; completes with nothing if it cannot be proposed now
    /// @param worker    runs comparisons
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

    /// Call after the catalog has applied an entry of the log. A new leader begins with one.
    public void passed() {
        if (catalog.read(Catalog.View::conflictCopyCount) > 0 && activity.getAndSet(Phase.BEHIND) == Phase.IDLE) {
            worker.execute(this::compare);
        }
    }

    /// Compares all copies again: some may have been equal for long enough by now.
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
        // If too many other changes are undecided, their commits bring the next attempt.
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

    /// @return empty if the copy has a content of its own, somebody has moved it, or it has to stay for now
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

    /// The next release may replace the file before the deletion of a young copy is committed.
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
