package dev.lockstep.cluster.catalog;

import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.ArrayList;
import java.util.List;

/// Thins the history of a SQLite database, because each version is a complete copy. Three recent images stay, the
/// last of each hour for a day, and then the last of each day. The times are those in the log, so all nodes agree.
final class ImageThinning {
    private static final int RECENT = 3;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

    private ImageThinning() {}

    /// Returns the records to forget. An image that a restore or another writer has replaced is kept.
    ///
    /// @param old the superseded records of one entry, oldest first
    static List<HistoryRecord> surplus(List<HistoryRecord> old, long nowMillis) {
        List<HistoryRecord> surplus = new ArrayList<>();
        for (int i = 0; i < old.size() - RECENT; i++) {
            HistoryRecord one = old.get(i);
            HistoryRecord next = old.get(i + 1);
            long period = nowMillis - one.by().clockMillis() < DAY_MILLIS ? HOUR_MILLIS : DAY_MILLIS;
            if (one.what() == HistoryRecord.What.EDITED
                    && one.isDatabase()
                    && next.isDatabase()
                    && one.by().node().equals(next.by().node())
                    && one.by().clockMillis() / period == next.by().clockMillis() / period) {
                surplus.add(one);
            }
        }
        return surplus;
    }
}
