package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.Overlay;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Thins the history of a SQLite database, because each version is a complete copy. Every image of the last hour
/// stays, the last of each hour for a day, and then the last of each day. The three newest old images and those of
/// marks stay regardless of their age, and so does an image that a restore or another writer has replaced.
///
/// Only a new image of the same database starts the thinning, so a database that is no longer written keeps its last
/// hour. The times are those in the log, so all nodes agree. Only the thread that applies commits may use this class.
final class ImageThinning {
    private static final int RECENT = 3;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

    /// The period of each stage. A stage keeps one image per period among the images that are older than one period.
    private static final List<Long> STAGES = List.of(HOUR_MILLIS, DAY_MILLIS);

    /// The maximum number of records that a stage passes for each new image. After a pause, later images continue.
    static final int STEPS_MAX = 32;

    private final Overlay records;
    private final MarkTable marks;

    ImageThinning(Overlay records) {
        this.records = records;
        this.marks = new MarkTable(records);
    }

    /// Removes the surplus images of an entry that has got a new image.
    ///
    /// @param format the cluster's format
    /// @param forget removes a record from the history
    void thin(EntryId id, long nowMillis, int format, Consumer<HistoryRecord> forget) {
        if (format < CommandCodec.NAMED_IMAGES) {
            surplusInFormat7(new HistoryReader(records).oldVersions(id), nowMillis)
                    .forEach(forget);
            return;
        }
        for (int stage = 0; stage < STAGES.size(); stage++) {
            advance(id, stage, nowMillis).forEach(forget);
        }
    }

    /// Removes the positions of the stages, for an entry that is deleted or is no longer a database.
    void end(EntryId id) {
        for (int stage = 0; stage < STAGES.size(); stage++) {
            records.delete(Keys.thinning(id, stage));
        }
    }

    /// Returns the key of the record that makes way if a database has too many. That is the oldest one that no mark
    /// names, unless marks name the oldest `markedMax` records.
    Bytes displaced(EntryId id, int markedMax) {
        List<Bytes> keys = new ArrayList<>();
        records.scan(
                Keys.firstHistory(id),
                Keys.afterHistory(id),
                (key, stored) ->
                        keys.add(key) && keys.size() <= markedMax && marks.names(HistoryCodec.history(key, stored)));
        return keys.size() > markedMax ? keys.getFirst() : keys.getLast();
    }

    /// Passes the records that have become old enough for a stage, and returns those to forget. The catalog stores
    /// where each stage continues, so the cost does not depend on the length of the history.
    private List<HistoryRecord> advance(EntryId id, int stage, long nowMillis) {
        long period = STAGES.get(stage);
        Bytes position = records.get(Keys.thinning(id, stage));
        List<HistoryRecord> next = new ArrayList<>();
        records.scan(position == null ? Keys.firstHistory(id) : position, Keys.afterHistory(id), (key, stored) -> {
            next.add(HistoryCodec.history(key, stored));
            return next.size() < STEPS_MAX + RECENT
                    && isOlder(next.get(Math.max(0, next.size() - RECENT)), period, nowMillis);
        });
        int passed = next.size() - RECENT;
        if (passed <= 0) {
            return List.of();
        }
        records.put(Keys.thinning(id, stage), Keys.history(id, next.get(passed).revision()));
        return IntStream.range(0, passed)
                .filter(i -> isRedundant(next.get(i), next.get(i + 1), period) && !marks.names(next.get(i)))
                .mapToObj(next::get)
                .toList();
    }

    /// A time far in the future counts as old. One wrong clock would otherwise stop the thinning indefinitely.
    private static boolean isOlder(HistoryRecord one, long period, long nowMillis) {
        long ageMillis = nowMillis - one.superseded().orElseThrow().clockMillis();
        return ageMillis > period || ageMillis < -DAY_MILLIS;
    }

    private static boolean isRedundant(HistoryRecord one, HistoryRecord next, long period) {
        return one.what() == HistoryRecord.What.EDITED
                && one.isDatabase()
                && next.isDatabase()
                && one.by().node().equals(next.by().node())
                && one.by().clockMillis() / period == next.by().clockMillis() / period;
    }

    /// The rule of log format 7, which spares neither the last hour nor marks.
    ///
    /// @param old the superseded records of one entry, oldest first
    private static List<HistoryRecord> surplusInFormat7(List<HistoryRecord> old, long nowMillis) {
        List<HistoryRecord> surplus = new ArrayList<>();
        for (int i = 0; i < old.size() - RECENT; i++) {
            HistoryRecord one = old.get(i);
            long period = nowMillis - one.by().clockMillis() < DAY_MILLIS ? HOUR_MILLIS : DAY_MILLIS;
            if (isRedundant(one, old.get(i + 1), period)) {
                surplus.add(one);
            }
        }
        return surplus;
    }
}
