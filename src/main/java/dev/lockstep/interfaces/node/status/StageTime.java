package dev.lockstep.interfaces.node.status;

import dev.lockstep.replication.replica.core.StageTimes;
import java.util.List;

/// A latency histogram for one stage of replication. The histogram covers all edits on this node since the node
/// started.
///
/// @param stage the name of the stage: `read`, `agreed` or `placed`
/// @param upToSeconds the upper bound of each bucket; the last bound is infinity
/// @param counts the number of edits in each bucket
public record StageTime(String stage, List<Double> upToSeconds, List<Long> counts, double sumSeconds) {
    public static StageTime of(StageTimes.Times times) {
        return new StageTime(times.stage(), times.upToSeconds(), times.counts(), times.sumSeconds());
    }
}
