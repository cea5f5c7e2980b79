package dev.lockstep.cluster.consensus.transport;

import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerStreamTracer;

/// Counts the bytes that this node has sent to its peers in calls, responses and streams, after compression. Protocol
/// headers, votes and heartbeats are not counted. Thread-safe.
final class SentBytes extends ServerStreamTracer.Factory {
    private final LongAdder total = new LongAdder();
    private final ServerStreamTracer responses = new ServerStreamTracer() {
        @Override
        public void outboundWireSize(long bytes) {
            add(bytes);
        }
    };

    void add(long bytes) {
        total.add(bytes);
    }

    long total() {
        return total.sum();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return responses;
    }
}
