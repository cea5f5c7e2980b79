package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The largest size that the folder has had in each of the last periods (a sliding-window maximum). The history is
/// sized by it, so a deletion does not shrink the space for the deleted files. The catalog has no clock: a period ends
/// only by [HistoryCommand.BeginPeriod].
///
/// A peak is recorded when the folder shrinks, so the current size may be larger than all of them.
///
/// @param period      the number of the current one; 0 while the records have the limits of 1.0.0
/// @param begunMillis by the clock of the node that began it
/// @param peaks       the current period first
public record PeakSizes(long period, long begunMillis, List<FolderSize> peaks) {
    /// So many periods make up `history-age`.
    public static final int PERIODS_PER_AGE = 8;

    /// The current period is incomplete, and one more may have been cut short by a wrong clock.
    private static final int PERIODS_KEPT = PERIODS_PER_AGE + 2;

    private static final PeakSizes NONE = new PeakSizes(0, 0, List.of(FolderSize.EMPTY));

    public PeakSizes {
        peaks = List.copyOf(peaks);
    }

    public FolderSize largest(FolderSize current) {
        FolderSize largest = current;
        for (FolderSize peak : peaks) {
            largest = largest.max(peak);
        }
        return largest;
    }

    /// Records a size that the folder has had in the current period.
    public PeakSizes with(FolderSize size) {
        List<FolderSize> raised = new ArrayList<>(peaks);
        raised.set(0, size.max(peaks.getFirst()));
        return new PeakSizes(period, begunMillis, raised);
    }

    /// Nodes that were upgraded at different times have recorded different peaks, so the first period starts from the
    /// one in its command.
    public PeakSizes next(HistoryCommand.BeginPeriod command) {
        Stream<FolderSize> earlier = period == 0 ? Stream.of(command.peak()) : peaks.stream();
        return new PeakSizes(
                command.number(),
                command.clockMillis(),
                Stream.concat(Stream.of(FolderSize.EMPTY), earlier)
                        .limit(PERIODS_KEPT)
                        .toList());
    }

    public static PeakSizes of(OrderedStore.Records records) {
        Bytes stored = records.get(Keys.PEAKS);
        return stored == null
                ? NONE
                : RecordCodec.stored(
                        "record of peak sizes",
                        Wire.PeakSizes.parser(),
                        stored,
                        one -> new PeakSizes(
                                one.getPeriod(),
                                one.getBegunMillis(),
                                one.getPeaksList().stream().map(FolderSize::of).toList()));
    }

    public Bytes encode() {
        return Messages.encode(Wire.PeakSizes.newBuilder()
                .setPeriod(period)
                .setBegunMillis(begunMillis)
                .addAllPeaks(peaks.stream().map(FolderSize::message).toList())
                .build());
    }
}
