package dev.lockstep.history.retention;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.index.HistoryNotes;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Remembers the times of the newest versions that this node has pruned, and computes the [HistoryReach] from
/// them. Thread-safe.
final class PrunedVersions {
    private static final String ANY = "pruned";

    private static final Logger log = LoggerFactory.getLogger(PrunedVersions.class);

    private final HistoryNotes notes;

    /// Maps each reason for pruning to a time in milliseconds since 1970. It is the time at which the newest
    /// version pruned for that reason had entered the history. `HistoryNotes` saves these times under the same
    /// keys.
    private final Map<String, Long> newest = new ConcurrentHashMap<>();

    private final Set<String> unsaved = new TreeSet<>();
    private final Map<HistoryLimit, Long> unlogged = new EnumMap<>(HistoryLimit.class);

    PrunedVersions(HistoryNotes notes) {
        this.notes = notes;
    }

    /// @param isLastVersion whether the content is, or may be, the last version before a file was changed or
    ///     deleted
    synchronized void add(OldContent content, boolean isLastVersion, HistoryLimit limit) {
        long millis = TimeUnit.NANOSECONDS.toMillis(content.sinceNanos());
        raise(ANY, millis);
        if (isLastVersion) {
            raise(note(limit), millis);
            unlogged.merge(limit, 1L, Long::sum);
        }
    }

    private void raise(String note, long millis) {
        if (millis > newest(note)) {
            newest.put(note, millis);
            unsaved.add(note);
        }
    }

    /// Saves the times of the newest pruned versions. Logs a warning if the newest old version of a file was
    /// pruned before `history-age`. Call this at the end of each pruning run.
    synchronized void save() {
        unsaved.forEach(note -> notes.set(note, newest(note)));
        unsaved.clear();
        unlogged.remove(HistoryLimit.AGE);
        unlogged.forEach((limit, files) -> log.atWarn()
                .addKeyValue("files", files)
                .addKeyValue("limit", limit.text())
                .log("a history limit was reached, so some files lost their last old version before history-age"));
        unlogged.clear();
    }

    /// @param isTooOld decides whether a version that was superseded at a given time is older than `history-age`
    HistoryReach reach(Catalog.View view, long nowMillis, LongPredicate isTooOld) {
        ToLongFunction<HistoryLimit> lastPruned =
                limit -> limit == HistoryLimit.RECORDS ? view.forgottenDeletionMillis() : newest(note(limit));
        HistoryLimit latest = Collections.max(List.of(HistoryLimit.values()), Comparator.comparingLong(lastPruned));
        long prunedMillis = lastPruned.applyAsLong(latest);
        long deletedSince = Math.max(prunedMillis, firstChangeAfter(view, view.oldestMoment(), nowMillis));
        long completeSince = Math.max(newest(ANY), firstChangeAfter(view, view.journalSince(), nowMillis));
        boolean isEarly = latest != HistoryLimit.AGE && prunedMillis > 0 && !isTooOld.test(prunedMillis);
        return new HistoryReach(
                Math.min(nowMillis, Math.max(completeSince, deletedSince)),
                Math.min(nowMillis, deletedSince),
                isEarly ? Optional.of(latest) : Optional.empty());
    }

    private static long firstChangeAfter(Catalog.View view, long logIndex, long nowMillis) {
        long[] millis = {nowMillis};
        view.scanJournal(logIndex, (_, line) -> {
            millis[0] = line.by().clockMillis();
            return false;
        });
        return millis[0];
    }

    private long newest(String note) {
        return newest.computeIfAbsent(note, notes::get);
    }

    private static String note(HistoryLimit limit) {
        return "pruned by " + limit.text();
    }
}
