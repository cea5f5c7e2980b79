package dev.lockstep.history.query;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.ThinnedHistory;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/// Serves the committed changes in log order to clients that poll for them. Nodes keep no state for a client, so
/// the client can continue after its last log index at any node. Thread-safe; the methods block.
public final class Changes {
    /// The maximum time for which a change is withheld from clients because it is not in this node's folder yet.
    /// Writing a change to the folder can be delayed by an application that keeps the file open.
    private static final Duration PLACING_MAX = Duration.ofSeconds(10);

    private static final Duration ANSWER_MAX = Duration.ofSeconds(5);
    private static final Polling BACKOFF = Polling.backingOff(Duration.ofMillis(1), Duration.ofMillis(100));
    /// A search for the newest changes first reads the journal records of this many of the latest commits.
    private static final long SEARCHED_MIN = 64;
    /// The minimum time between two wake-ups of a waiting client while the log is busy.
    private static final long WAKE_MILLIS = 2;
    /// Each check reads the whole backlog, so more renamed directories in one page are checked in groups.
    private static final int DIRECTORY_CHECKS_MAX = 8;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final LogProgress progress;
    private final FolderReplica replica;

    /// A client's request for changes.
    ///
    /// @param since the log index up to which the client has all changes
    /// @param filter selects the changes to return
    /// @param isAgreed whether to return committed changes without waiting until they are in this node's folder
    /// @param limit the number of changes to read for one answer. A commit is never split
    /// @param patience how long to wait for the first change
    public record Question(
            long since,
            BiPredicate<Catalog.View, JournalLine> filter,
            boolean isAgreed,
            int limit,
            Duration patience) {}

    public sealed interface Answer {
        /// @param index the log index up to which the client has all selected changes, once it has processed
        ///     this answer
        record ChangeBatch(long index, List<AgreedChange> changes) implements Answer {}

        /// The requested changes are not in the journal.
        ///
        /// @param first the first log index whose changes are known
        record Unknown(long first) implements Answer {}

        record NoQuorum() implements Answer {}
    }

    /// @param isPlaced whether the change has been written to this node's folder; always false if the request set
    ///     [Question#isAgreed]
    public record AgreedChange(JournalLine line, boolean isPlaced) {}

    /// The range of log indexes for which clients can request changes.
    ///
    /// @param last the last log index that the catalog has applied
    /// @param first the first log index whose changes are known
    public record Known(long last, long first) {}

    public Changes(Catalog catalog, ReadPoint readPoint, LogProgress progress, FolderReplica replica) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.progress = progress;
        this.replica = replica;
    }

    public Known known() {
        return catalog.read(view -> new Known(view.appliedIndex(), firstWithoutGap(view)));
    }

    /// Returns the first log index from which the journal has no gaps. An erased record also counts as a gap,
    /// because a client that has not read the record could miss a file deletion. Such a client must start over.
    /// The same holds for a record with a shortened path, which a client would apply to the wrong file.
    static long firstWithoutGap(Catalog.View view) {
        long lastUnusable = Math.max(view.erasureProgress().lastErasedLine(), ThinnedHistory.lastShortenedIndex(view));
        return Math.max(view.journalSince(), lastUnusable) + 1;
    }

    /// Returns the first log index of the journal as it is shown to users. This includes the older part of the
    /// journal, in which some changes of frequently saved files are missing.
    public long firstInJournal() {
        return catalog.read(view -> view.oldestMoment() + 1);
    }

    /// Returns the erasures that were started between two log indexes (both exclusive), keyed by log index.
    public SortedMap<Long, Erasure> erasures(long after, long before) {
        return catalog.walk(Catalog.View::erasures).subMap(after, false, Math.max(after, before), false);
    }

    /// Returns the error message for a request for a time that is before the start of the journal.
    public static String unknown(long oldestMoment) {
        return "the journal does not reach back that far; the oldest available point in time is log index "
                + oldestMoment;
    }

    /// Returns the newest changes between two log indexes (both exclusive), in log order.
    ///
    /// @param count the approximate number of changes to return, see [NewestLines]
    public Answer.ChangeBatch latest(
            long after, long before, int count, BiPredicate<Catalog.View, JournalLine> filter) {
        return catalog.walk(view -> {
            long first = Math.max(after, view.oldestMoment());
            List<JournalLine> found = List.of();
            long end = Math.min(before, view.appliedIndex() + 1);
            long width = SEARCHED_MIN;
            while (!JournalLine.isFull(found, count) && end > first + 1) {
                long from = Math.max(first, end - 1 - width);
                NewestLines newest = new NewestLines(count);
                int read = 0;
                for (JournalLine line : JournalPages.between(view, from, end)) {
                    read++;
                    if (filter.test(view, line)) {
                        newest.add(line);
                    }
                }
                found.forEach(newest::add);
                found = newest.lines();
                end = from + 1;
                width = read < JournalPages.LINES ? width * 4 : SEARCHED_MIN;
            }
            return new Answer.ChangeBatch(
                    view.appliedIndex(),
                    found.stream().map(line -> new AgreedChange(line, false)).toList());
        });
    }

    /// Returns the log index of the last change that was proposed before a time. Each commit has a timestamp from
    /// the proposing node, and one node's clock may be wrong. This method therefore chooses the index that puts
    /// the most commits on the correct side of the given time.
    ///
    /// @return empty if the journal may not reach back to that time
    public OptionalLong before(Instant time) {
        return catalog.walk(view -> before(view, time));
    }

    static OptionalLong before(Catalog.View view, Instant time) {
        long last = view.oldestMoment();
        long found = last;
        int earlier = 0;
        int most = 0;
        for (JournalLine line : JournalPages.between(view, last, Long.MAX_VALUE)) {
            if (line.logIndex() > last) {
                last = line.logIndex();
                earlier += line.by().clockMillis() < time.toEpochMilli() ? 1 : -1;
            }
            if (earlier > most) {
                most = earlier;
                found = last;
            }
        }
        if (most == 0 && view.oldestMoment() > 0) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(found == last ? view.appliedIndex() : found);
    }

    /// @param parts the number of equal intervals into which the time between `from` and `to` is divided
    public Timeline timeline(Instant from, Instant to, int parts, BiPredicate<Catalog.View, JournalLine> filter) {
        return catalog.walk(view -> Timeline.of(view, from, to, parts, filter));
    }

    /// @return the most recent deletion of a directory, or empty if the journal has none
    public Optional<DirectoryDeletion> deletionOf(RelativePath directory) {
        return catalog.walk(view -> DirectoryDeletion.latest(view, directory));
    }

    public Answer after(Question question) throws InterruptedException {
        long deadline = System.nanoTime() + question.patience().toNanos();
        if (question.since() > catalog.appliedIndex()) {
            OptionalLong agreed = readPoint.linearizable();
            if (agreed.isEmpty()) {
                return new Answer.NoQuorum();
            }
            if (question.since() > agreed.getAsLong()) {
                // The client's log index is ahead of this log. The index must come from another cluster, or from
                // before this cluster lost a majority of its nodes.
                return new Answer.Unknown(known().first());
            }
        }
        long told = question.since();
        while (true) {
            Page page = page(question, told);
            if (page.first() > told + 1) {
                return new Answer.Unknown(page.first());
            }
            if (!page.lines().isEmpty()) {
                return question.isAgreed() ? told(page, Set.of(), false) : placed(page, deadline);
            }
            told = page.last();
            if (!page.isFull()) {
                if (!progress.await(told + 1, Polling.left(deadline))) {
                    return new Answer.ChangeBatch(told, List.of());
                }
                Thread.sleep(WAKE_MILLIS);
            }
        }
    }

    /// One page of journal records.
    ///
    /// @param first the first log index from which the journal has no gaps
    /// @param last the page contains all selected records up to this log index
    private record Page(long first, long last, List<JournalLine> lines, boolean isFull) {}

    private Page page(Question question, long after) {
        return catalog.walk(view -> {
            List<JournalLine> all = view.journal(after, question.limit());
            boolean isFull = JournalLine.isFull(all, question.limit());
            return new Page(
                    firstWithoutGap(view),
                    isFull ? all.getLast().logIndex() : Math.max(after, view.appliedIndex()),
                    all.stream()
                            .filter(line ->
                                    !line.what().isLoser() && question.filter().test(view, line))
                            .toList(),
                    isFull);
        });
    }

    /// Waits until at least the first commit of the page has been written to the folder, and returns the changes
    /// that clients may see so far.
    private Answer placed(Page page, long deadline) throws InterruptedException {
        Set<EntryId> entries =
                page.lines().stream().map(line -> line.entry().id()).collect(Collectors.toSet());
        return BACKOFF.atMost(Polling.left(deadline))
                .poll(
                        () -> told(page, lacking(entries, page), true),
                        told -> !told.changes().isEmpty());
    }

    /// Returns the changes of the page, but stops at the first commit that has not been written to the folder
    /// yet. A commit that is older than [#PLACING_MAX] is returned even if it has not been written.
    private Answer.ChangeBatch told(Page page, Set<EntryId> lacking, boolean isPlaced) {
        List<AgreedChange> changes = new ArrayList<>();
        for (JournalLine line : page.lines()) {
            boolean isLacking = lacking.contains(line.entry().id());
            if (isLacking && !progress.isOlder(line.logIndex(), PLACING_MAX)) {
                changes.removeIf(change -> change.line().logIndex() == line.logIndex());
                return new Answer.ChangeBatch(line.logIndex() - 1, changes);
            }
            changes.add(new AgreedChange(line, isPlaced && !isLacking));
        }
        return new Answer.ChangeBatch(page.last(), changes);
    }

    /// The rename of a directory can overtake its files, which have no records under the new name. The directory
    /// therefore counts as missing until they are there.
    private Set<EntryId> lacking(Set<EntryId> entries, Page page) throws InterruptedException {
        Set<EntryId> lacking = new HashSet<>(Futures.awaitOrCancel(replica.lacking(entries, page.last()), ANSWER_MAX)
                .orElse(entries));
        List<JournalLine> renamed = page.lines().stream()
                .filter(line -> line.from().isPresent()
                        && line.entry().content().isDirectory()
                        && !lacking.contains(line.entry().id()))
                .toList();
        int groupSize = Math.max(1, Math.ceilDiv(renamed.size(), DIRECTORY_CHECKS_MAX));
        for (List<JournalLine> group :
                renamed.stream().gather(Gatherers.windowFixed(groupSize)).toList()) {
            RelativePath top = group.stream()
                    .map(JournalLine::path)
                    .reduce(RelativePath::commonAncestor)
                    .orElseThrow();
            if (Futures.awaitOrCancel(replica.unplaced(top, group.getLast().logIndex()), ANSWER_MAX)
                    .map(left -> left.count() > 0)
                    .orElse(true)) {
                group.forEach(line -> lacking.add(line.entry().id()));
            }
        }
        return lacking;
    }
}
