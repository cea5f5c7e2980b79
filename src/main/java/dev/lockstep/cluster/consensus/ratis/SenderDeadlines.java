package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.link.PeerLine;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.util.TimeDuration;

/// Lengthens the deadlines of a sender by the time that its bytes may need on a thin line. After its deadline Ratis
/// 3.3.0 sends entries again. It reads this setting once, so reflection finds the field.
/// Used by the sender's thread.
final class SenderDeadlines {
    private final GrpcLogAppender sender;
    private final PeerLine line;
    private final Field request = field("requestTimeoutDuration");

    private final TimeDuration usualRequest;

    SenderDeadlines(GrpcLogAppender sender, PeerLine line) {
        this.sender = sender;
        this.line = line;
        try {
            this.usualRequest = (TimeDuration) request.get(sender);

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
