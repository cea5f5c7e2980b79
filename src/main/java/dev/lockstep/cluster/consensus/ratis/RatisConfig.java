package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Member;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// The settings with which a node starts the log.
///
/// @param group the id of the cluster
/// @param self this node. It is one of `members`, unless this node joins a running cluster
/// @param members the founding members, or an empty list for a node that joins a running cluster
/// @param directory the directory that contains the log
/// @param isNew whether the directory may be formatted, which is true only at the first start with a new state
///     directory
/// @param snapshotTriggerEntries the maximum number of entries between two snapshots. Each snapshot allows the
///     log to be compacted
/// @param segmentBytesMax the maximum size of one log file
/// @param silenceMillis the minimum election timeout, which is the time without a message from the leader before
///     an election starts
public record RatisConfig(
        UUID group,
        Member self,
        List<Member> members,
        Path directory,
        boolean isNew,
        long snapshotTriggerEntries,
        int segmentBytesMax,
        int silenceMillis) {
    public static final long SNAPSHOT_TRIGGER_ENTRIES = 20_000;
    public static final long SNAPSHOT_BYTES_MIN = 64 << 20;
    public static final int SEGMENT_BYTES_MAX = HeapBudget.LOG_CACHE.bytes() / 3;
    /// The default minimum election timeout. With a shorter timeout, nodes on small machines lose the leadership
    /// under load.
    public static final int SILENCE_MILLIS = 500;

    public RatisConfig {
        members = List.copyOf(members);
    }
}
