package dev.lockstep.cluster.catalog;

import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Decides how many history records and journal records the catalog keeps. Only the thread that applies commits
/// may use this class.
///
/// The history and the journal each consist of two parts with at most [#partMax] records. The newer part is
/// complete. When the newer part is full, its oldest record moves to the older part. The record is discarded
/// instead if [FrequentSaves] recognizes it as an intermediate version. A frequently saved file therefore cannot
/// push a deletion out of the older part.
///
/// From log format 8 on, a full older part first loses the records of [ShortLivedFiles], and only then its oldest
/// records. The search for them examines each record once, and continues where the previous commit has stopped.
///
/// Until the first [HistoryCommand.BeginPeriod] is applied, the limits of release 1.0.0 apply, and there is no
/// older part.
final class HistoryBounds {
    /// The approximate maximum number of history records that one commit moves or removes. The size limit of the
    /// history can drop suddenly, and this constant then spreads the cleanup over many commits.
    static final int SURPLUS_MAX = 4096;

    /// The maximum number of records that one commit examines in the search for [ShortLivedFiles]. The older part
    /// exceeds its limit until the search is over, so the search must be faster than the part grows.
    static final int EXAMINED_MAX = 2 * SURPLUS_MAX;

    /// The number of history records that are allowed per file in the folder. A save through a temporary file
    /// creates up to four records.
    private static final int RECORDS_PER_ENTRY = 4;

    private final HistoryLimits limits;
    private final ThinnedHistory thinned;
    private final History.Oldest oldest = new History.Oldest();
    private PeakSizes peaks;
    private volatile boolean hasThinnedImages;

    HistoryBounds(HistoryLimits limits, OrderedStore.Records records) {
        this.limits = limits;
        this.thinned = new ThinnedHistory(records);
        this.peaks = PeakSizes.of(records);
    }

    HistoryLimits limits() {
        return limits;
    }

    ThinnedHistory thinned() {
        return thinned;
    }

    History.Oldest oldest() {
        return oldest;
    }

    void noteThinnedImage() {
        hasThinnedImages = true;
    }

    /// See [Catalog#hasThinnedImages]. Any thread may call this.
    boolean hasThinnedImages() {
        return hasThinnedImages;
    }

    boolean isSizedByPeak() {
        return peaks.period() > 0;
    }

    long partMax(Summary summary) {
        return Math.max(
                limits.totalMax(),
                RECORDS_PER_ENTRY * peaks.largest(summary.size()).entries());
    }

    /// Updates the recorded peak size of the folder if a commit has made the folder smaller. The size before the
    /// commit may have been a new peak.
    void resized(Summary before, Summary after, OrderedStore.Batch batch) {
        if (after.entries() < before.entries() || after.fileBytes() < before.fileBytes()) {
            setPeaks(peaks.with(before.size()), batch);
        }
    }

    /// Starts a new time period. The catalog records the largest size of the folder in each period. A duplicate
    /// command is ignored, and so is an outdated command from a former leader.
    void beginPeriod(HistoryCommand.BeginPeriod command, Catalog.View view, OrderedStore.Batch batch) {
        if (command.number() != peaks.period() + 1) {
            return;
        }
        if (!isSizedByPeak()) {
            thinned.setLines(Journal.countUpTo(view.records(), view.journalSince()));
            thinned.raiseOldestMoment(view.journalSince());
        }
        setPeaks(peaks.next(command), batch);
    }

    private void setPeaks(PeakSizes next, OrderedStore.Batch batch) {
        if (!next.equals(peaks)) {
            peaks = next;
            batch.put(Keys.PEAKS, next.encode());
        }
    }
}
