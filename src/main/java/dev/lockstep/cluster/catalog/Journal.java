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
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Stores a [JournalLine] for each entry that a commit changed, and removes the oldest lines. Only for the
/// applying thread.
final class Journal {
    /// Lines are removed in batches of at least this size: each removal needs a search.
    private static final int REMOVED_MIN = 256;

    /// The key where a search for the oldest lines starts. Starting at the first key would be slow:
    /// RocksDB steps over every removed line.
    private Bytes oldest = Keys.first(Keys.JOURNAL);

    private final HistoryBounds bounds;

    Journal(HistoryBounds bounds) {
        this.bounds = bounds;
    }

    /// The range of the journal. It is part of the summary, which every commit writes. A build without a journal
    /// writes the summary without it, and the journal starts anew after such a commit.
    ///
    /// @param since the journal is complete for all commits after this log index
    /// @param lines the number of lines, including those of earlier commits
    record Extent(long since, long lines) {
        static final Extent NONE = new Extent(0, 0);

        /// For a store without a journal, or whose journal has a gap before `logIndex`.
        static Extent from(long logIndex, OrderedStore.Records records) {
            return new Extent(logIndex, countUpTo(records, Long.MAX_VALUE - 1));
        }
    }

    /// The change of one entry by a commit.
    ///
    /// @param path as in [JournalLine]
    /// @param from the previous path; null for a new entry
    /// @param before the previous stored entry; null for a new one
    /// @param after the new stored entry; null for a removed one
    record Difference(
            JournalLine.What what,
            RelativePath path,
            @Nullable RelativePath from,
            @Nullable Bytes before,
            @Nullable Bytes after) {}

    /// The differences of one commit, and who made it.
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

    /// Adds the lines of one commit. If a path is too long to be stored, the journal starts anew after the
    /// commit.
    ///
    /// @param summary has the tree after the commit, and the range of the journal before it
    Extent write(Lines lines, OrderedStore.Records stored, OrderedStore.Batch batch, Summary summary) {
        Extent before = summary.journal();
        long since = before.since();
        int added = 0;
        for (Difference difference : lines.differences()) {
            Bytes line = encode(lines.by(), lines.person(), difference);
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
        return thinOut(boundOlderPart(grown, partMax, stored, batch), partMax, stored, batch);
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

    /// Moves whole commits from the newer part into the older one, and removes the lines of frequent saves.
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

    /// @return the number of removed lines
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

    /// Removes those of the lines that are still there.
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

    /// @return null if a path is too long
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

    /// The lines of the commits after a log index, in log order.
    ///
    /// @param limit the number of lines; may be exceeded, because a commit is never divided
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

    /// Passes each entry that was moved or removed, as it was before, with the log index of that commit.
    static void forEachDeparture(OrderedStore.Records records, ObjLongConsumer<Entry> action) {
        records.scan(Keys.first(Keys.JOURNAL), Keys.after(Keys.JOURNAL), (key, stored) -> {
            Wire.JournalLine line =
                    RecordCodec.stored("line of the journal", Wire.JournalLine.parser(), stored, same -> same);
            if (!JournalLine.What.valueOf(line.getWhat().name()).isLoser()
                    && (line.getAfter().isEmpty() || !line.getFrom().isEmpty())) {
                action.accept(RecordCodec.entry(Messages.copy(line.getBefore())), Keys.journalIndex(key));
            }
            return true;
        });
    }

    static JournalLine line(long logIndex, Bytes stored) {
        return RecordCodec.stored(
                "line of the journal",
                Wire.JournalLine.parser(),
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

    /// The stored entry before a change; empty for a new one.
    static Optional<Bytes> before(Bytes stored) {
        return RecordCodec.stored(
                "line of the journal", Wire.JournalLine.parser(), stored, line -> present(line.getBefore()));
    }

    private static Optional<Bytes> present(ByteString field) {
        return field.isEmpty() ? Optional.empty() : Optional.of(Messages.copy(field));
    }
}
