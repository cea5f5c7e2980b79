package dev.lockstep.interfaces.node.status;

import dev.lockstep.replication.replica.core.StageTimes;
import java.util.List;

/// Durations of one stage of all edits on this node since its start, as a histogram.
///
/// @param stage       `read`, `agreed` or `placed`
/// @param upToSeconds upper bound of each bucket, infinity last
/// @param counts      number of edits in each bucket
public record StageTime(String stage, List<Double> upToSeconds, List<Long> counts, double sumSeconds) {
    public static StageTime of(StageTimes.Times times) {
        return new StageTime(times.stage(), times.upToSeconds(), times.counts(), times.sumSeconds());
    }
}
