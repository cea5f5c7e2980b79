package dev.lockstep.cluster.catalog;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.records.ShortenedPath;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.cluster.catalog.store.Overlay;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Stores a [JournalLine] for each entry that a commit has changed, and removes the oldest journal records. Only
/// the thread that applies commits may use this class.
final class Journal {
    /// The minimum number of journal records that are removed together. Removals are batched because each needs a
    /// database scan.
    private static final int REMOVED_MIN = 256;

    /// The key at which the search for the oldest journal records starts. A search from the first key would be
    /// slow, because RocksDB has to skip every deleted record.
    private Bytes oldest = Keys.first(Keys.JOURNAL);

    private final HistoryBounds bounds;

    Journal(HistoryBounds bounds) {
        this.bounds = bounds;
    }

    /// The range of log indexes that the journal covers. The range is saved in the catalog's [Summary] with every
    /// commit. Old releases of Lockstep write neither the journal nor the range, so a missing range reveals a gap
    /// in the journal.
    ///
    /// @param since the journal is complete for all commits after this log index
    /// @param lines the total number of journal records, including older records outside the complete range
    record Extent(long since, long lines) {
        static final Extent NONE = new Extent(0, 0);

        /// Returns a range that starts at `logIndex`. Use this if the catalog has no journal yet, or if the
        /// journal has a gap before `logIndex`.
        static Extent from(long logIndex, OrderedStore.Records records) {
            return new Extent(logIndex, countUpTo(records, Long.MAX_VALUE - 1));
        }
    }

    /// The change that a commit has made to one entry.
    ///
    /// @param path the path after the commit, or the last path of a removed entry
    /// @param from the path before the commit; null for a new entry
    /// @param before the encoded entry before the commit; null for a new entry
    /// @param after the encoded entry after the commit; null for a removed entry
    record Difference(
            JournalLine.What what,
            RelativePath path,
            @Nullable RelativePath from,
            @Nullable Bytes before,
            @Nullable Bytes after) {
        Difference shortened() {
            return new Difference(
                    what, ShortenedPath.of(path), from == null ? null : ShortenedPath.of(from), before, after);
        }
    }

    /// All changes of one commit, together with their author.
    record Lines(long logIndex, HistoryRecord.Signature by, String person, List<Difference> differences) {}

    static JournalLine.What what(@Nullable Entry before, @Nullable Entry after, boolean isReleased) {
        if (after == null) {
            return isReleased ? JournalLine.What.FORGOTTEN : JournalLine.What.DELETED;
        }
        if (after.isConflictCopy() && (before == null || !before.isConflictCopy())) {
            return JournalLine.What.CONFLICT;
        }
        if (before == null) {
            return JournalLine.What.CREATED;
        }
        if (!before.content().equals(after.content())) {
            return JournalLine.What.EDITED;
        }
        return CatalogName.of(before).equals(CatalogName.of(after))
                ? JournalLine.What.ATTRIBUTES
                : JournalLine.What.MOVED;
    }

    static JournalLine.What ofLoser(boolean isUndone) {
        return isUndone ? JournalLine.What.UNDONE : JournalLine.What.DROPPED;
    }

    /// Adds the journal records of one commit. A path that is too long is stored as a [ShortenedPath]. Before log
    /// format 8, its record is omitted. The journal then has a gap, and counts as complete only for later commits.
    ///
    /// @param summary the totals of the catalog after this commit. The journal range in `summary` is still the
    ///     range from before the commit
    Extent write(Lines lines, OrderedStore.Records stored, OrderedStore.Batch batch, Summary summary) {
        Extent before = summary.journal();
        long since = before.since();
        int format = new Catalog.View(stored, summary).format();
        int added = 0;
        for (Difference difference : lines.differences()) {
            Bytes line = encode(lines.by(), lines.person(), difference);
            if (line == null && format >= CommandCodec.SHORTENED_PATHS) {
                line = encode(lines.by(), lines.person(), difference.shortened());
                bounds.thinned().shortenedAt(lines.logIndex());
            }
            if (line == null) {
                since = lines.logIndex();
            } else {
                batch.put(Keys.journal(lines.logIndex(), added), line);
                added++;
            }
        }
        Extent grown = new Extent(since, before.lines() + added);
        if (!bounds.isSizedByPeak()) {
            long linesMax = Math.max(bounds.limits().totalMax(), summary.entries());
            long surplus = Math.min(grown.lines() - linesMax, before.lines());
            int removed = surplus < Math.min(REMOVED_MIN, linesMax) ? 0 : removeOldest(surplus, stored, batch);
            return removed == 0
                    ? grown
                    : new Extent(Math.max(since, Keys.journalIndex(oldest)), grown.lines() - removed);
        }
        if (since > before.since()) {
            bounds.thinned().setLines(grown.lines());
            bounds.thinned().raiseOldestMoment(since);
        }
        long partMax = bounds.partMax(summary);
        Extent bounded = format >= CommandCodec.SHORT_LIVED_FILES
                ? boundOlderPartByWorth(grown, partMax, stored, batch)
                : boundOlderPart(grown, partMax, stored, batch);
        return thinOut(bounded, partMax, stored, batch);
    }

    /// Like [#boundOlderPart], but removes the oldest records only if the older part has none of [ShortLivedFiles].
    private Extent boundOlderPartByWorth(
            Extent extent, long partMax, OrderedStore.Records stored, OrderedStore.Batch batch) {
        ThinnedHistory older = bounds.thinned();
        int surplus = surplus(older.lines(), partMax);
        if (surplus == 0) {
            return extent;
        }
        List<Bytes> removed = new ArrayList<>();
        int[] examined = {0};
        // Before this index, the history has evicted files of any lifetime. Their records must leave the journal
        // as its oldest ones, so that a rewind to their time is refused instead of omitting them.
        long historySince = bounds.oldest().logIndex(stored);
        stored.scan(older.unexaminedLines(), Keys.after(Keys.JOURNAL), (key, line) -> {
            if (Keys.journalIndex(key) > extent.since()) {
                return false;
            }
            older.examinedLine(key);
            if (Keys.journalIndex(key) > historySince
                    && isShortLived(line(Keys.journalIndex(key), line).entry(), stored)) {
                removed.add(key);
            }
            return ++examined[0] < HistoryBounds.EXAMINED_MAX && removed.size() < surplus;
        });
        Overlay rest = new Overlay(stored);
        removed.forEach(rest::delete);
        rest.writeTo(batch);
        older.setLines(older.lines() - removed.size());
        Extent left = new Extent(extent.since(), extent.lines() - removed.size());
        boolean mayHaveMore = examined[0] == HistoryBounds.EXAMINED_MAX || removed.size() == surplus;
        return mayHaveMore ? left : boundOlderPart(left, partMax, rest, batch);
    }

    /// The history may already have evicted the file, which [FrequentSaves#isOftenReplaced(EntryId)] reports.
    private static boolean isShortLived(Entry entry, OrderedStore.Records stored) {
        return !entry.content().isDirectory()
                && (new FrequentSaves(stored).isOftenReplaced(entry.id())
                        || new ShortLivedFiles(stored).includes(entry.id()));
    }

    private Extent boundOlderPart(Extent extent, long partMax, OrderedStore.Records stored, OrderedStore.Batch batch) {
        ThinnedHistory older = bounds.thinned();
        int removed = removeOldest(surplus(older.lines(), partMax), stored, batch);
        if (removed > 0) {
            older.setLines(older.lines() - removed);
            older.raiseOldestMoment(Keys.journalIndex(oldest));
        }
        return new Extent(extent.since(), extent.lines() - removed);
    }

    /// Moves the records of the oldest commits from the newer part of the journal to the older part (see
    /// [HistoryBounds]). Records of intermediate versions of frequently saved files are discarded instead.
    private Extent thinOut(Extent extent, long partMax, OrderedStore.Records stored, OrderedStore.Batch batch) {
        ThinnedHistory older = bounds.thinned();
        int surplus = surplus(extent.lines() - older.lines(), partMax);
        if (surplus == 0) {
            return extent;
        }
        List<Bytes> moved = new ArrayList<>();
        List<Bytes> frequent = new ArrayList<>();
        stored.scan(Keys.journal(extent.since() + 1, 0), Keys.after(Keys.JOURNAL), (key, line) -> {
            long logIndex = Keys.journalIndex(key);
            if (moved.size() >= surplus && logIndex > Keys.journalIndex(moved.getLast())) {
                return false;
            }
            if (new FrequentSaves(stored).includes(line(logIndex, line))) {
                frequent.add(key);
            }
            return moved.add(key);
        });
        frequent.forEach(batch::delete);
        older.setLines(older.lines() + moved.size() - frequent.size());
        return moved.isEmpty()
                ? extent
                : new Extent(Keys.journalIndex(moved.getLast()), extent.lines() - frequent.size());
    }

    private static int surplus(long lines, long linesMax) {
        return lines - linesMax < Math.min(REMOVED_MIN, linesMax)
                ? 0
                : (int) Math.min(lines - linesMax, HistoryBounds.SURPLUS_MAX);
    }

    /// @return the number of journal records that were removed
    private int removeOldest(long count, OrderedStore.Records stored, OrderedStore.Batch batch) {
        if (count == 0) {
            return 0;
        }
        List<Bytes> first = new ArrayList<>();
        stored.scan(oldest, Keys.after(Keys.JOURNAL), (key, _) -> first.add(key) && first.size() < count);
        first.forEach(batch::delete);
        oldest = first.isEmpty() ? oldest : first.getLast();
        return first.size();
    }

    /// Erases the given journal records, skipping any that were already removed. Returns the new range of the
    /// journal.
    Extent erase(SortedSet<Revision> lines, OrderedStore.Records stored, OrderedStore.Batch batch, Extent before) {
        long left = before.lines();
        for (Revision line : lines) {
            Bytes key = Keys.journal(line.logIndex(), line.position());
            if (stored.get(key) != null) {
                batch.delete(key);
                left--;
                if (bounds.isSizedByPeak() && line.logIndex() <= before.since()) {
                    bounds.thinned().setLines(bounds.thinned().lines() - 1);
                }
            }
        }
        return new Extent(before.since(), left);
    }

    static long countUpTo(OrderedStore.Records records, long logIndex) {
        long[] lines = {0};
        records.scan(Keys.first(Keys.JOURNAL), Keys.journal(logIndex + 1, 0), (_, _) -> ++lines[0] > 0);
        return lines[0];
    }

    /// @return null if the old or the new path is too long to be stored
    private static @Nullable Bytes encode(HistoryRecord.Signature by, String person, Difference difference) {
        Bytes path = difference.path().toBytes();
        Bytes from = difference.from() == null || difference.from().equals(difference.path())
                ? Bytes.EMPTY
                : difference.from().toBytes();
        if (Math.max(path.size(), from.size()) > HistoryLimits.PATH_BYTES_MAX) {
            return null;
        }
        return Messages.encode(Wire.JournalLine.newBuilder()
                .setWhat(Wire.JournalLine.What.valueOf(difference.what().name()))
                .setNode(by.node().value())
                .setClockMillis(by.clockMillis())
                .setPerson(person)
                .setPath(Messages.share(path))
                .setFrom(Messages.share(from))
                .setBefore(Messages.share(difference.before() == null ? Bytes.EMPTY : difference.before()))
                .setAfter(Messages.share(difference.after() == null ? Bytes.EMPTY : difference.after()))
                .build());
    }

    /// Returns the journal records of the commits after a log index, in log order.
    ///
    /// @param limit the number of records to return. The result can be longer, because a commit is never split
    static List<JournalLine> read(OrderedStore.Records records, long after, int limit) {
        List<JournalLine> lines = new ArrayList<>();
        long[] weight = {0};
        records.scan(Keys.journal(after + 1, 0), Keys.after(Keys.JOURNAL), (key, stored) -> {
            long logIndex = Keys.journalIndex(key);
            boolean continues = (lines.size() < limit && weight[0] < Limits.LIST_WEIGHT_MAX)
                    || lines.getLast().logIndex() == logIndex;
            if (continues) {
                lines.add(line(logIndex, stored));
                weight[0] += lines.getLast().weight();
            }
            return continues;
        });
        return lines;
    }

    /// Calls the action for every journal record that moves or removes an entry. The action receives the entry as
    /// it was before the commit, and the log index of the commit.
    static void forEachDeparture(OrderedStore.Records records, ObjLongConsumer<Entry> action) {
        records.forEach(Keys.JOURNAL, (key, stored) -> {
            Wire.JournalLine line = decode(stored, same -> same);
            if (!JournalLine.What.valueOf(line.getWhat().name()).isLoser()
                    && (line.getAfter().isEmpty() || !line.getFrom().isEmpty())) {
                action.accept(RecordCodec.entry(Messages.copy(line.getBefore())), Keys.journalIndex(key));
            }
        });
    }

    static JournalLine line(long logIndex, Bytes stored) {
        return decode(
                stored,
                line -> new JournalLine(
                        logIndex,
                        JournalLine.What.valueOf(line.getWhat().name()),
                        new HistoryRecord.Signature(new NodeId(line.getNode()), line.getClockMillis()),
                        line.getPerson(),
                        RelativePath.of(Messages.copy(line.getPath())),
                        present(line.getFrom()).map(RelativePath::of),
                        present(line.getBefore()).map(RecordCodec::entry),
                        present(line.getAfter()).map(RecordCodec::entry)));
    }

    /// Returns the encoded entry as it was before the change that a journal record describes, or empty if the
    /// change created the entry.
    static Optional<Bytes> before(Bytes stored) {
        return decode(stored, line -> present(line.getBefore()));
    }

    private static <T> T decode(Bytes stored, Function<Wire.JournalLine, T> reader) {
        return RecordCodec.stored("journal record", Wire.JournalLine.parser(), stored, reader);
    }

    private static Optional<Bytes> present(ByteString field) {
        return field.isEmpty() ? Optional.empty() : Optional.of(Messages.copy(field));
    }
}
