package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;

/// Selects the old versions that an erasure removes.
///
/// @param plannedIndex the log index at which the erasure was planned. The erasure covers each file that was at
///     or below `path` at any time up to this index
/// @param untilIndex a version is erased only if it was replaced or deleted at or before this log index. The
///     value is at most `plannedIndex`
public record ErasureTarget(RelativePath path, long plannedIndex, long untilIndex) {
    public ErasureTarget {
        if (untilIndex < 0 || untilIndex > plannedIndex) {
            throw new IllegalArgumentException(
                    "the last log index to erase must be between 0 and " + plannedIndex + ", but is " + untilIndex);
        }
    }

    static ErasureTarget of(Wire.ErasureTarget message) {
        return new ErasureTarget(
                RelativePath.of(Messages.copy(message.getPath())), message.getPlannedIndex(), message.getUntilIndex());
    }

    Wire.ErasureTarget message() {
        return Wire.ErasureTarget.newBuilder()
                .setPath(Messages.share(path.toBytes()))
                .setPlannedIndex(plannedIndex)
                .setUntilIndex(untilIndex)
                .build();
    }
}
