package dev.lockstep.history.query;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/// The agreed changes in log order, for clients that ask repeatedly. Nodes keep no state for a client: it
/// continues after its last log index, at any node. Any thread; blocks.
public final class Changes {
    /// How long a change waits until its entry is in this node's folder: a program may keep the file open.
    private static final Duration PLACING_MAX = Duration.ofSeconds(10);

    /// The longest pause between two deletions that belong together.
    static final long DELETION_PAUSE_MILLIS = 60_000;

    private static final Duration ANSWER_MAX = Duration.ofSeconds(5);
    private static final Polling BACKOFF = Polling.backingOff(Duration.ofMillis(1), Duration.ofMillis(100));
    /// Log indexes that a search for the newest changes reads first.
    private static final long SEARCHED_MIN = 64;
    /// The shortest time between two wake-ups of waiting clients while the log is busy.
    private static final long WAKE_MILLIS = 2;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final LogProgress progress;
    private final FolderReplica replica;

    public Changes(Catalog catalog, ReadPoint readPoint, LogProgress progress, FolderReplica replica) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.progress = progress;
        this.replica = replica;
    }

    /// @param since the log index up to which the client has all changes
    /// @param filter selects changes
    /// @param isAgreed whether to return changes before they are in this node's folder
    /// @param limit the number of changes to read for one answer; a commit is never divided
    /// @param patience how long to wait for the first change
    public record Question(
            long since,
            BiPredicate<Catalog.View, JournalLine> filter,
            boolean isAgreed,
            int limit,
            Duration patience) {}

    public sealed interface Answer {
        /// @param index the client has now received all selected changes up to this log index
        record Told(long index, List<AgreedChange> changes) implements Answer {}

        /// @param first the first log index whose changes are known
        record Unknown(long first) implements Answer {}

        record NoQuorum() implements Answer {}
    }

    /// @param isPlaced whether the entry is in this node's folder; always false if [Question#isAgreed]
    public record AgreedChange(JournalLine line, boolean isPlaced) {}

    /// @param last the last log index of the catalog
    /// @param first the first log index whose changes are known
    public record Known(long last, long first) {}

    public Known known() {
        return catalog.read(view -> new Known(view.appliedIndex(), firstWithoutGap(view)));
    }

    /// A client that would miss an erased line, such as the deletion of a file that it has, must start again.
    private static long firstWithoutGap(Catalog.View view) {
        return Math.max(view.journalSince(), view.erasureProgress().lastErasedLine()) + 1;
    }

    /// The first log index of the journal for people, in which the older changes of some files may be missing.
    public long firstInJournal() {
        return catalog.read(view -> view.oldestMoment() + 1);
    }

    /// The erasures that were ordered after one log index and before another, by their log index.
    public SortedMap<Long, Erasure> erasures(long after, long before) {
        return catalog.walk(Catalog.View::erasures).subMap(after, false, Math.max(after, before), false);
    }

    /// Why an earlier moment cannot be read.
    public static String unknown(long oldestMoment) {
        return "the changes since then are not known any more; the oldest moment is log index " + oldestMoment;
    }

    /// The newest changes after one log index and before another, in log order.
    ///
    /// @param count see [NewestLines]
    public Answer.Told latest(long after, long before, int count, BiPredicate<Catalog.View, JournalLine> filter) {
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
            return new Answer.Told(
                    view.appliedIndex(),
                    found.stream().map(line -> new AgreedChange(line, false)).toList());
        });
    }

    /// The log index of the last change that was proposed before a time, by the proposers' clocks. Of several
    /// clocks, one that is wrong does not matter: the index is the one with which fewest changes are on the wrong
    /// side.
    ///
    /// @return empty if older changes may be missing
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

    /// @param parts the number of equal parts of the time between `from` and `to`
    public Timeline timeline(Instant from, Instant to, int parts, BiPredicate<Catalog.View, JournalLine> filter) {
        return catalog.walk(view -> Timeline.of(view, from, to, parts, filter));
    }

    /// The log index before a directory was last deleted with everything in it: before the first of the deletions
    /// that one node made in it, one soon after the other.
    ///
    /// @return empty if no deletion of such a directory is known
    public OptionalLong beforeDeletion(RelativePath directory) {
        record Deletion(long first, long lastMillis) {}
        return catalog.walk(view -> {
            Map<NodeId, Deletion> deletions = new HashMap<>();
            OptionalLong found = OptionalLong.empty();
            for (JournalLine line : JournalPages.between(view, view.oldestMoment(), Long.MAX_VALUE)) {
                if (line.what() != JournalLine.What.DELETED || !line.path().startsWith(directory)) {
                    continue;
                }
                long millis = line.by().clockMillis();
                Deletion before = deletions.get(line.by().node());
                long first = before != null && isSameDeletion(before.lastMillis(), millis)
                        ? before.first()
                        : line.logIndex();
                Deletion now = new Deletion(first, millis);
                deletions.put(line.by().node(), now);
                if (line.path().equals(directory) && line.entry().content().isDirectory()) {
                    found = OptionalLong.of(now.first() - 1);
                }
            }
            return found;
        });
    }

    /// Whether a node deleted two files together. A clock that was set back separates them as a pause does.
    static boolean isSameDeletion(long beforeMillis, long millis) {
        return Math.abs(millis - beforeMillis) <= DELETION_PAUSE_MILLIS;
    }

    public Answer after(Question question) throws InterruptedException {
        long deadline = System.nanoTime() + question.patience().toNanos();
        if (question.since() > catalog.appliedIndex()) {
            OptionalLong agreed = readPoint.linearizable();
            if (agreed.isEmpty()) {
                return new Answer.NoQuorum();
            }
            if (question.since() > agreed.getAsLong()) {
                // The index is from another cluster, or from this one before it lost a majority of its nodes.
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
                    return new Answer.Told(told, List.of());
                }
                Thread.sleep(WAKE_MILLIS);
            }
        }
    }

    /// Some lines of the journal.
    ///
    /// @param first the first log index of the journal
    /// @param last the page has all selected lines up to this log index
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

    /// Waits until the first changes are in the folder.
    private Answer placed(Page page, long deadline) throws InterruptedException {
        Set<EntryId> entries =
                page.lines().stream().map(line -> line.entry().id()).collect(Collectors.toSet());
        return BACKOFF.atMost(Polling.left(deadline))
                .poll(
                        () -> told(page, lacking(entries, page.last()), true),
                        told -> !told.changes().isEmpty());
    }

    /// @return the changes before the first commit that the folder lacks, unless that commit is older than
    ///     [#PLACING_MAX]
    private Answer.Told told(Page page, Set<EntryId> lacking, boolean isPlaced) {
        List<AgreedChange> changes = new ArrayList<>();
        for (JournalLine line : page.lines()) {
            boolean isLacking = lacking.contains(line.entry().id());
            if (isLacking && !progress.isOlder(line.logIndex(), PLACING_MAX)) {
                changes.removeIf(change -> change.line().logIndex() == line.logIndex());
                return new Answer.Told(line.logIndex() - 1, changes);
            }
            changes.add(new AgreedChange(line, isPlaced && !isLacking));
        }
        return new Answer.Told(page.last(), changes);
    }

    private Set<EntryId> lacking(Set<EntryId> entries, long logIndex) throws InterruptedException {
        return Futures.awaitOrCancel(replica.lacking(entries, logIndex), ANSWER_MAX)
                .orElse(entries);
    }
}
