package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.List;

/// The permanent record that a user has erased old file versions. The record contains digests of the erased
/// paths, but not the paths themselves. When a member reverts a local change, it saves a copy of the changed file
/// under the file's path. A member that was offline uses the digests to find the copies that it has to erase.
///
/// @param person the user who ordered the erasure; empty if unknown
/// @param pathDigests the [#digest] of the erased path, and the digests of the former paths under which reverted
///     local changes were saved
/// @param untilMillis a copy of a reverted local change is erased only if the copy was saved by this time
public record Erasure(HistoryRecord.Signature by, String person, List<Digest> pathDigests, long untilMillis) {
    public Erasure {
        pathDigests = List.copyOf(pathDigests);
    }

    public static Digest digest(RelativePath path) {
        return Digest.of(path.toBytes());
    }

    public static Erasure decode(Bytes stored) {
        return RecordCodec.stored("erasure", Wire.Erasure.parser(), stored, Erasure::of);
    }

    static Erasure of(Wire.Erasure message) {
        return new Erasure(
                new HistoryRecord.Signature(new NodeId(message.getNode()), message.getClockMillis()),
                message.getPerson(),
                message.getPathDigestsList().stream()
                        .map(bytes -> new Digest(Messages.copy(bytes)))
                        .toList(),
                message.getUntilMillis());
    }

    public Wire.Erasure message() {
        return Wire.Erasure.newBuilder()
                .setNode(by.node().value())
                .setClockMillis(by.clockMillis())
                .setPerson(person)
                .addAllPathDigests(pathDigests.stream()
                        .map(digest -> Messages.share(digest.bytes()))
                        .toList())
                .setUntilMillis(untilMillis)
                .build();
    }
}
