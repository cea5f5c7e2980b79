package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Member;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// The settings with which a node starts the log.
///
/// @param group                  the id of the cluster
/// @param self                   this node, one of `members` unless it joins
/// @param members                the founding members; empty for a node that joins a running cluster
/// @param directory              contains the log
/// @param isNew                  whether the directory may be formatted: true only at the first start of a store
/// @param snapshotTriggerEntries most entries between two snapshots; each snapshot lets the log be compacted
/// @param segmentBytesMax        size of one log file
/// @param silenceMillis          shortest time without a message from the leader before an election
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
    public static final int SEGMENT_BYTES_MAX = 4 << 20;
    /// With less, nodes on small machines lose leadership under load.
    public static final int SILENCE_MILLIS = 500;

    public RatisConfig {
        members = List.copyOf(members);
    }
}
