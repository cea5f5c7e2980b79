package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Wire;
import java.util.regex.Pattern;

/// The record of a cluster lock that has a holder. A free lock has no record.
///
/// @param version the log index of the command that wrote this record
/// @param token the log index of the acquisition, from which the fencing token is derived
/// @param id the secret with which the holder identifies itself
/// @param node the node through which the holder renews its lease
/// @param sinceMillis the time of the acquisition on that node's clock; for display only
/// @param isChallenged whether a node doubts that the holder is alive. Unless the holder answers, the lock can be
///     taken away once the holder's lease must have ended
public record HeldLock(
        long version, long token, String id, NodeId node, String user, long sinceMillis, boolean isChallenged) {
    /// The maximum number of locks that are held at the same time.
    public static final int COUNT_MAX = 10_000;

    public static final int PATH_BYTES_MAX = 1_024;

    private static final Pattern ID = Pattern.compile("[A-Za-z0-9-]{16,64}");

    public HeldLock {
        if (!ID.matcher(id).matches() || !Attributes.isName(user)) {
            throw new IllegalArgumentException(
                    "a lock needs a valid user name, and an id of 16 to 64 letters, digits and hyphens, such as a UUID");
        }
    }

    public HeldLock challenged(boolean is) {
        return new HeldLock(version, token, id, node, user, sinceMillis, is);
    }

    /// Returns this record as the command at `logIndex` stores it.
    public HeldLock writtenAt(long logIndex) {
        return new HeldLock(logIndex, token == 0 ? logIndex : token, id, node, user, sinceMillis, isChallenged);
    }

    public Wire.Lock message() {
        return Wire.Lock.newBuilder()
                .setVersion(version)
                .setToken(token)
                .setId(id)
                .setNode(node.value())
                .setUser(user)
                .setSinceMillis(sinceMillis)
                .setIsChallenged(isChallenged)
                .build();
    }

    static HeldLock of(Wire.Lock message) {
        return new HeldLock(
                message.getVersion(),
                message.getToken(),
                message.getId(),
                new NodeId(message.getNode()),
                message.getUser(),
                message.getSinceMillis(),
                message.getIsChallenged());
    }

    public static HeldLock decode(Bytes stored) {
        return RecordCodec.stored("lock", Wire.Lock.parser(), stored, HeldLock::of);
    }
}
