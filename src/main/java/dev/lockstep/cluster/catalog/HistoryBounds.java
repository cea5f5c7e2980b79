package dev.lockstep.cluster.catalog;

import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Decides how many records and lines of the journal the catalog keeps. Only for the applying thread.
///
/// Both have two parts of at most [#partMax] elements. The newer part is complete. An element that leaves it enters the
/// older part, unless it belongs to [FrequentSaves]. So a busy file cannot push a deletion out of the older part.
///
/// Until the first [HistoryCommand.BeginPeriod] the limits of 1.0.0 apply, and there is no older part.
final class HistoryBounds {
    /// A limit falls at once when a peak expires. One commit then moves or removes only about so many elements.
    static final int SURPLUS_MAX = 4096;

    /// Replacing a file through a temporary one takes up to four records.
    private static final int RECORDS_PER_ENTRY = 4;

    private final HistoryLimits limits;
    private final ThinnedHistory thinned;
    private final History.Oldest oldest = new History.Oldest();
    private PeakSizes peaks;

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

    boolean isSizedByPeak() {
        return peaks.period() > 0;
    }

    long partMax(Summary summary) {
        return Math.max(
                limits.totalMax(),
                RECORDS_PER_ENTRY * peaks.largest(summary.size()).entries());
    }

    /// Records the peak if a commit has made the folder smaller.
    void resized(Summary before, Summary after, OrderedStore.Batch batch) {
        if (after.entries() < before.entries() || after.fileBytes() < before.fileBytes()) {
            setPeaks(peaks.with(before.size()), batch);
        }
    }

    /// Ignores a repeated command, and that of a former leader.
    void beginPeriod(HistoryCommand.BeginPeriod command, StoreView view, OrderedStore.Batch batch) {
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
