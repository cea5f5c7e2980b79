package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RatisInternals;
import dev.lockstep.cluster.link.NetworkLink;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.util.TimeDuration;

/// Extends the timeout of the leader's append requests by their expected transfer time on a slow link. Ratis
/// 3.3.0 resends entries when the timeout expires. Ratis reads the timeout setting only once, so this class sets
/// the field by reflection. Only the sender's thread uses this class.
final class SenderDeadlines {
    private final GrpcLogAppender sender;
    private final NetworkLink link;
    private final Field request = RatisInternals.field(GrpcLogAppender.class, "requestTimeoutDuration");

    private final TimeDuration usualRequest;

    SenderDeadlines(GrpcLogAppender sender, NetworkLink link) {
        this.sender = sender;
        this.link = link;
        this.usualRequest = (TimeDuration) RatisInternals.get(sender, request);
    }

    /// Sets the timeout for the next request.
    ///
    /// @param bytes the size of the entries in that request, plus all earlier unacknowledged entries
    void allowEntries(long bytes) {
        RatisInternals.set(sender, request, longer(usualRequest, bytes));
    }

    private TimeDuration longer(TimeDuration usual, long bytes) {
        return usual.add(link.allowance(bytes).toMillis(), TimeUnit.MILLISECONDS);
    }
}
