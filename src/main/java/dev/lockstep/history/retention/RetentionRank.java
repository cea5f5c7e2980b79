package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.ShortLivedFiles;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Workspace;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Ranks the contents of old file versions by their value to users (their *worth*). The lowest ranks are pruned
/// first. The rank depends only on the catalog and the current time, so all nodes prefer the same versions. From
/// highest to lowest:
///
/// 1. The images of SQLite databases that a mark names. They outlast every other version of that mark.
/// 2. The last version before a file was deleted or changed. A more recent deletion or change ranks higher, so
///    that the newest mistakes can be undone completely. Short-lived files come after the others, once many
///    files have been created since their deletion.
/// 3. The last old version of a frequently saved (*busy*) file.
/// 4. All other complete versions. The first version of each file is preferred, followed by versions that were
///    current at a *round* time (a timestamp that ends in many zero bits). An older version needs more such zero
///    bits to reach the same rank. The history of a constantly changing file therefore becomes sparser with age.
/// 5. Partly written (*unfinished*) versions, unless the file has no complete version.
/// 6. The other images of databases, ranked as in items 3 and 4. The last image of a database that was deleted or
///    replaced by something else ranks like the last version of any file.
final class RetentionRank {
    /// The lowest rank. It is given to a file content that has no history record, because users cannot request
    /// such a content.
    static final long NONE = 0;

    private static final int LAST_VERSION = 2 * Long.SIZE;
    private static final int LAST_OF_QUIET_FILE = 3 * LAST_VERSION;
    private static final int MARKED_IMAGE = LAST_OF_QUIET_FILE + 2;
    private static final int TIME_BITS = 48;
    private static final long UNFINISHED = 1L << TIME_BITS;

    /// Shifting the result of `of` by this many bits puts it below [#UNFINISHED].
    private static final int IMAGE_SHIFT = 8;

    /// A file counts as frequently saved ("busy") if it was saved this many times within the hour before its last
    /// change.
    private static final int BUSY_SAVES = 5;

    private static final long HOUR_MILLIS = 3_600_000;

    /// A short-lived file keeps the rank of other deleted files until this many entries have been created since
    /// its deletion. It may have been deleted by mistake, and so few cannot exhaust the default `history-count`.
    private static final int NEWEST_ENTRIES = Retention.COUNT_FLOOR / 2;

    private RetentionRank() {}

    /// @param nowMillis the current time, in milliseconds since 1970
    /// @return the rank of each file content. A content with a higher rank should be kept longer
    static Map<Digest, Long> of(Catalog.View view, Collection<Digest> contents, long nowMillis) {
        Map<Digest, Long> worth = new HashMap<>();
        contents.forEach(content -> worth.put(content, NONE));
        rank(view, nowMillis, (content, own) -> worth.computeIfPresent(content, (_, known) -> Math.max(known, own)));
        return worth;
    }

    /// Returns whether a file version with this retention rank is the last version before a file was changed or
    /// deleted.
    static boolean isLastVersion(long worth) {
        return worth >> TIME_BITS >= LAST_VERSION;
    }

    /// Like [#isLastVersion], but returns false for the last version of a frequently saved file.
    static boolean isLastOfQuietFile(long worth) {
        return worth >> TIME_BITS >= LAST_OF_QUIET_FILE;
    }

    /// Like [#of(Catalog.View, Collection, long)], but ranks all file contents, using a bounded amount of memory.
    static WorthTable ofAll(Catalog.View view, long nowMillis, Workspace.Scope scope) {
        WorthTable worth = new WorthTable(scope);
        rank(view, nowMillis, worth::add);
        return worth;
    }

    /// @param worth receives each file content with its retention rank. If the same content is passed several
    ///     times, the highest rank applies
    private static void rank(Catalog.View view, long nowMillis, ObjLongConsumer<Digest> worth) {
        long recentIndex = ShortLivedFiles.indexOfNewestEntries(view, NEWEST_ENTRIES);
        ShortLivedFiles shortLived = ShortLivedFiles.of(view);
        view.forEachHistory(lines -> {
            boolean isTemporary = lines.getLast().revision().logIndex() < recentIndex && shortLived.includes(lines);
            int last = last(view, lines);
            Entry live = view.entry(lines.getLast().entry());
            long ofLast = last < 0 ? NONE : ofLast(lines, last, live != null, isTemporary, nowMillis);
            if (last >= 0
                    && live != null
                    && live.content() instanceof Content.File file
                    && state(lines.get(last)) instanceof Content.File before
                    && before.sizeBytes() < file.sizeBytes()) {
                // If the file was appended to, the last old version is stored as the beginning of the current
                // content. The current content therefore needs the same retention rank as that version.
                worth.accept(file.digest(), ofLast);
            }
            boolean isAnyWhole = lines.stream().anyMatch(RetentionRank::isWhole);
            boolean isLiveImage = live != null && view.provenance(live).isDatabase();
            boolean hasImages = isLiveImage || lines.stream().anyMatch(HistoryRecord::isDatabase);
            long before = NONE;
            for (int i = 0; i < lines.size(); i++) {
                HistoryRecord line = lines.get(i);
                long own = isAnyWhole && line.isUnfinished()
                        ? UNFINISHED
                        : i == last ? ofLast : of(line, i == 0 && last > 0, false, nowMillis);
                if (hasImages && view.marks().names(line)) {
                    own = ((long) MARKED_IMAGE << TIME_BITS)
                            + line.superseded().orElseThrow().by().logIndex();
                } else if (line.isDatabase() && !line.isLoser() && (i != last || isLiveImage)) {
                    own = of(line, false, i == last, nowMillis) >> IMAGE_SHIFT;
                }
                // If a file was only appended to, its versions share one file on disk, and pruning the
                // longest version removes them all. A longer version therefore gets at least the retention
                // rank of the shorter versions.
                before = isGrown(line) ? Math.max(before, own) : own;
                Digest content = content(line);
                if (content != null) {
                    worth.accept(content, before);
                }
            }
        });
    }

    private static long ofLast(
            List<HistoryRecord> lines, int last, boolean isLive, boolean isTemporary, long nowMillis) {
        HistoryRecord.Superseded end = lines.get(last).superseded().orElseThrow();
        boolean isBusy = isLive
                && last >= BUSY_SAVES
                && end.clockMillis() - lines.get(last - BUSY_SAVES).by().clockMillis() < HOUR_MILLIS;
        long kind = isTemporary ? LAST_OF_QUIET_FILE : LAST_OF_QUIET_FILE + 1;
        return isBusy
                ? of(lines.get(last), false, true, nowMillis)
                : (kind << TIME_BITS) + end.by().logIndex();
    }

    /// Returns the position in `lines` of the newest version that differs from the current content of the file.
    /// Partly written versions are skipped if the file has any complete version.
    ///
    /// @return -1 if there is no such version. The result is also -1 if the version was only ever stored in the
    ///     history, or if the file was deleted and a newer file at the same path was deleted too
    private static int last(Catalog.View view, List<HistoryRecord> lines) {
        HistoryRecord end = lines.getLast();
        if (end.what().isLoser() || (end.what().isEnd() && !view.isLastDeleted(end))) {
            return -1;
        }
        Entry live = view.entry(end.entry());
        boolean isAnyWhole = lines.stream().anyMatch(RetentionRank::isWhole);
        int last = lines.size() - 1;
        while (last >= 0
                && (lines.get(last).state().isEmpty()
                        || (isAnyWhole && lines.get(last).isUnfinished())
                        || (live != null && live.content().equals(state(lines.get(last)))))) {
            last--;
        }
        return last;
    }

    private static boolean isWhole(HistoryRecord line) {
        return line.state().isPresent() && !line.isUnfinished();
    }

    private static boolean isGrown(HistoryRecord line) {
        return line.state().flatMap(state -> state.provenance().grownSince()).isPresent();
    }

    private static @Nullable Content state(HistoryRecord line) {
        return line.state().map(HistoryRecord.State::content).orElse(null);
    }

    private static @Nullable Digest content(HistoryRecord line) {
        return state(line) instanceof Content.File file ? file.digest() : null;
    }

    private static long of(HistoryRecord line, boolean isFirst, boolean isLast, long nowMillis) {
        long untilMillis = line.superseded().orElseThrow().clockMillis();
        long sinceMillis = isFirst ? 0 : line.by().clockMillis();
        int roundness = bits(sinceMillis ^ untilMillis);
        int age = bits(Math.max(0, nowMillis - untilMillis));
        int rank = Long.SIZE + roundness - age + (isLast ? LAST_VERSION : 0);
        return ((long) rank << TIME_BITS) + Math.clamp(untilMillis, 0, (1L << TIME_BITS) - 1);
    }

    private static int bits(long number) {
        return Long.SIZE - Long.numberOfLeadingZeros(number);
    }
}
