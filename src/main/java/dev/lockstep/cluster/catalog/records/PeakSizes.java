package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The largest size that the folder has had in each recent period (a sliding-window maximum). The size limit of
/// the history is derived from these peaks instead of the current size. Otherwise, a large deletion would lower
/// the limit just when the history has to keep the deleted files. The catalog has no clock, so a period ends only
/// when [HistoryCommand.BeginPeriod] is applied.
///
/// A peak is recorded only when the folder shrinks, so the current size may be larger than all recorded peaks.
///
/// @param period the number of the current period; 0 while the history still has the limits of release 1.0.0
/// @param begunMillis when the current period began, according to the clock of the leader at that time
/// @param peaks the peak of each period, starting with the current period
public record PeakSizes(long period, long begunMillis, List<FolderSize> peaks) {
    /// The time span of the setting `history-age` is divided into this many periods.
    public static final int PERIODS_PER_AGE = 8;

    /// The number of periods whose peak size is kept. It includes two extra periods, because the current period
    /// is incomplete and a wrong clock may have shortened another period.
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

    /// Begins the next period. Before the very first period, the recorded peaks can differ between nodes, because
    /// the nodes were upgraded at different times. The first command therefore replaces them with the peak size
    /// that it carries.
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
