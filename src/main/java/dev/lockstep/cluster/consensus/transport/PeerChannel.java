package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/// Carries the calls from this node to one peer, and replaces a connection that seems dead. A peer may become
/// reachable again at any time, but gRPC waits up to two minutes before it reconnects, and keeps a dead
/// connection even longer. After a timeout, new calls therefore use a new connection. Calls in flight may still
/// complete on the old connection. Thread-safe.
final class PeerChannel {
    /// The time after which a call fails if no byte of its answer arrives, even though the peer answers other
    /// calls. Such silence means that the peer's handler for this call hangs.
    private static final long HANGING_NANOS = Duration.ofMinutes(3).toNanos();

    private static final String SILENT = "no answer in time";

    private final ManagedChannel channel;
    private final SentBytes sent;
    private volatile Connection connection = new Connection();
    private volatile @Nullable NetworkLink link;

    PeerChannel(ManagedChannel channel, SentBytes sent) {
        this.sent = sent;
        this.channel = channel;
    }

    private static final class Connection {
        /// The total size of the requests that have not been answered yet.
        private final AtomicLong sentBytes = new AtomicLong();

        private volatile long receivedNanos = System.nanoTime();
    }

    /// The timeout of a call.
    ///
    /// @param isOfSilence whether `time` is an idle timeout that counts from the last byte received on the
    ///     connection, instead of from the start of the call
    record Deadline(Duration time, boolean isOfSilence) {}

    /// Thrown when the peer runs a version that does not have the called method.
    static final class UnknownMethod extends IOException {
        private UnknownMethod(String reason) {
            super(reason);
        }
    }

    /// Sets the measured link to the peer, so that later timeouts allow for its latency and for slow transfers.
    void runsOver(NetworkLink measured) {
        link = measured;
    }

    /// @param isDirect whether the answer may be delivered on the network thread
    CompletableFuture<Bytes> call(
            Address peer, MethodDescriptor<Frame, Frame> method, Frame frame, Deadline deadline, boolean isDirect) {
        Exchange exchange = new Exchange(peer, frame.size(), deadline);
        CallOptions options = CallOptions.DEFAULT.withStreamTracerFactory(exchange);
        ClientCall<Frame, Frame> call =
                channel.newCall(method, isDirect ? options.withExecutor(Runnable::run) : options);
        ClientCalls.asyncUnaryCall(call, frame, exchange);
        exchange.watch(call);
        return exchange.answer;
    }

    /// Makes the next call open a new connection. Does nothing if the connection `used` has already been
    /// replaced.
    private synchronized void renew(Connection used) {
        if (used.equals(connection)) {
            channel.enterIdle();
            connection = new Connection();
        }
    }

    /// Runs a task once [#renew] has taken effect, so that a retry does not fail with the old connection. gRPC
    /// processes `enterIdle` later, but in order with this request, which an open channel answers at once.
    private void afterRenewal(Runnable task) {
        if (channel.isShutdown()) {
            task.run();
        } else {
            channel.notifyWhenStateChanged(ConnectivityState.SHUTDOWN, task);
        }
    }

    void close() {
        channel.shutdownNow();
    }

    /// The state of one call, from the request to the answer or the timeout.
    private final class Exchange extends ClientStreamTracer.Factory implements StreamObserver<Frame> {
        private final CompletableFuture<Bytes> answer = new CompletableFuture<>();
        private final Connection used = connection;
        private final long beganNanos = System.nanoTime();
        private final Address peer;
        private final Deadline deadline;
        private volatile long receivedNanos = beganNanos;

        private Exchange(Address peer, int bytes, Deadline deadline) {
            this.peer = peer;
            this.deadline = deadline;
            used.sentBytes.addAndGet(bytes);
            var _ = answer.whenComplete((_, _) -> used.sentBytes.addAndGet(-bytes));
        }

        private void watch(ClientCall<?, ?> call) {
            long leftNanos = leftNanos();
            if (leftNanos > 0) {
                long pauseNanos = Math.min(leftNanos, deadline.time().toNanos());
                Future<?> next =
                        ForkJoinPool.commonPool().schedule(() -> watch(call), pauseNanos, TimeUnit.NANOSECONDS);
                var _ = answer.whenComplete((_, _) -> next.cancel(false));
            } else if (!answer.isDone()) {
                if (deadline.isOfSilence() || used.receivedNanos - beganNanos <= 0) {
                    renew(used);
                }
                answer.completeExceptionally(new PeerCalls.Silent(peer + ": " + SILENT));
                call.cancel(SILENT, null);
            }
        }

        private long leftNanos() {
            long nowNanos = System.nanoTime();
            long waitedNanos = nowNanos - beganNanos;
            long timeNanos = deadline.time()
                    .plus(allowance(deadline.isOfSilence() ? used.sentBytes.get() : 0))
                    .toNanos();
            return deadline.isOfSilence()
                    ? Math.min(
                            timeNanos - Math.min(waitedNanos, nowNanos - used.receivedNanos),
                            timeNanos + HANGING_NANOS - (nowNanos - receivedNanos))
                    : timeNanos - waitedNanos;
        }

        private Duration allowance(long bytes) {
            NetworkLink known = link;
            return known == null ? Duration.ZERO : known.allowance(bytes);
        }

        private void received() {
            long nowNanos = System.nanoTime();
            receivedNanos = nowNanos;
            used.receivedNanos = nowNanos;
            NetworkLink known = link;
            if (known != null) {
                known.answered();
            }
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo stream, Metadata headers) {
            return new ClientStreamTracer() {
                // gRPC calls this method for each received piece of a message.
                @Override
                public void inboundWireSize(long bytes) {
                    received();
                }

                @Override
                public void outboundWireSize(long bytes) {
                    sent.add(bytes);
                }
            };
        }

        @Override
        public void onNext(Frame value) {
            answer.complete(value.joined());
        }

        @Override
        public void onError(Throwable failure) {
            Status status = Status.fromThrowable(failure);
            // The gRPC status has a cause only if this node's own connection failed. An error that the peer
            // reports has no cause, even if the peer could not reach a third node.
            Throwable broken = status.getCause();
            if (broken != null) {
                renew(used);
                String message = peer + ": " + Causes.text(broken);
                IOException reported =
                        isRefused(broken) ? new PeerCalls.Ended(message, failure) : new IOException(message, failure);
                afterRenewal(() -> answer.completeExceptionally(reported));
                return;
            }
            String message = peer + ": "
                    + Objects.requireNonNullElse(
                            status.getDescription(), status.getCode().name());
            answer.completeExceptionally(
                    status.getCode() == Status.Code.UNIMPLEMENTED
                            ? new UnknownMethod(message)
                            : ErrorTrailer.read(Status.trailersFromThrowable(failure), message));
        }

        /// The JDK reports a refused connection as a [ConnectException], and uses other classes for an unreachable
        /// host. Netty's timeout is a subclass, and expires before that of the kernel.
        private static boolean isRefused(Throwable broken) {
            return Causes.root(broken).getClass() == ConnectException.class;
        }

        @Override
        public void onCompleted() {
            if (!answer.isDone()) {
                answer.completeExceptionally(new IOException(peer + ": no answer"));
            }
        }
    }
}
