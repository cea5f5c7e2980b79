package dev.lockstep.consensus.ratis;

import dev.lockstep.line.PeerLine;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.util.TimeDuration;

/// Lengthens the deadlines of a sender by the time that its bytes may need on a thin line. After its deadline Ratis
/// 3.3.0 sends entries again, and begins a snapshot anew. It reads these settings once, so reflection finds the
/// fields. Used by the sender's thread.
final class SenderDeadlines {
    private final GrpcLogAppender sender;
    private final PeerLine line;
    private final Field request = field("requestTimeoutDuration");
    private final Field snapshot = field("installSnapshotStreamTimeout");
    private final Field snapshotParts = field("maxOutstandingInstallSnapshots");
    private final TimeDuration usualRequest;
    private final TimeDuration usualSnapshot;
    private final int usualSnapshotParts;

    SenderDeadlines(GrpcLogAppender sender, PeerLine line) {
        this.sender = sender;
        this.line = line;
        try {
            this.usualRequest = (TimeDuration) request.get(sender);
            this.usualSnapshot = (TimeDuration) snapshot.get(sender);
            this.usualSnapshotParts = snapshotParts.getInt(sender);
        } catch (IllegalAccessException another) {
            throw anotherVersion(another);
        }
    }

    /// For the next request.
    ///
    /// @param bytes of its entries, and of those before it that are not confirmed
    void allowEntries(long bytes) {
        set(request, longer(usualRequest, bytes));
    }

    /// For the next snapshot. Two parts under way keep a line busy.
    void allowSnapshot() {
        if (line.isFar()) {
            int parts = Math.clamp(line.entries().bytes() / RatisSettings.SNAPSHOT_PART_BYTES, 2, usualSnapshotParts);
            set(snapshotParts, parts);
            set(snapshot, longer(usualSnapshot, (long) parts * RatisSettings.SNAPSHOT_PART_BYTES));
        }
    }

    private TimeDuration longer(TimeDuration usual, long bytes) {
        return usual.add(line.allowance(bytes).toMillis(), TimeUnit.MILLISECONDS);
    }

    private void set(Field field, Object value) {
        try {
            field.set(sender, value);
        } catch (IllegalAccessException another) {
            throw anotherVersion(another);
        }
    }

    private static Field field(String name) {
        try {
            Field field = GrpcLogAppender.class.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException another) {
            throw anotherVersion(another);
        }
    }

    private static IllegalStateException anotherVersion(ReflectiveOperationException cause) {
        return new IllegalStateException("another version of Ratis than this was written for", cause);
    }
}
