package dev.lockstep.cluster.consensus.ratis.snapshot;

import dev.lockstep.cluster.link.PeerLine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Iterator;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.PeerProxyMap;
import org.jspecify.annotations.Nullable;

/// Sends one snapshot to one follower, with backpressure: only a window of parts is unanswered, and nothing refers to
/// a part once it is sent. The transfer may take any time. It fails only if the follower stops answering.
///
/// The messages are those of Ratis 3.3.0. Its own sender keeps each part on the heap until the part's deadline, even
/// if it was answered, so a fast link fills the heap. It also fails if an answer arrives before it has noted the part.
///
/// Used by the thread of the follower's `EntrySender`; answers arrive on any thread.
public final class SnapshotSender implements StreamObserver<InstallSnapshotReplyProto> {
    /// Small, because only the answers to parts show the leader that a follower behind a slow link is alive.
    public static final int PART_BYTES = 64 << 10;

    private static final int WINDOW_PARTS_MAX = 32;

    /// Longer than a follower lets the last part wait, see [SnapshotLoading].
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

    private static final long POLL_MILLIS = 100;

    private final GrpcLogAppender sender;
    private final PeerLine line;

    /// Holds at most one answer for each part in the window.
    private final BlockingQueue<InstallSnapshotReplyProto> answers = new LinkedBlockingQueue<>();

    private volatile @Nullable Throwable failure;

    public SnapshotSender(GrpcLogAppender sender, PeerLine line) {
        this.sender = sender;
        this.line = line;
    }

    /// Returns once the follower has the snapshot, or has committed all entries that it covers.
    ///
    /// @throws IOException if the transfer fails, or this node no longer sends to the follower
    public void send(SnapshotInfo snapshot) throws IOException {
        StreamObserver<InstallSnapshotRequestProto> call = connection().installSnapshot(this);
        try {
            String id = UUID.randomUUID().toString();
            send(sender.newInstallSnapshotRequests(id, snapshot).iterator(), call);
            call.onCompleted();
        } catch (IOException | IllegalStateException failed) {
            // Ratis reports a snapshot that it cannot read by an IllegalStateException.
            call.onError(failed);
            throw new IOException("cannot send the snapshot of index " + snapshot.getIndex(), failed);
        }
    }

    private void send(Iterator<InstallSnapshotRequestProto> parts, StreamObserver<InstallSnapshotRequestProto> call)
            throws IOException {
        int unanswered = 0;
        while (parts.hasNext() || unanswered > 0) {
            if (parts.hasNext() && unanswered < windowParts()) {
                call.onNext(withoutRepeatedMembers(parts.next()));
                sender.getFollower().updateLastRpcSendTime(false);
                unanswered++;
            } else if (isAlreadyInstalled(nextAnswer())) {
                return;
            } else {
                unanswered--;
            }
        }
    }

    private int windowParts() {
        return line.isFar() ? Math.clamp(line.entries().bytes() / PART_BYTES, 2, WINDOW_PARTS_MAX) : WINDOW_PARTS_MAX;
    }

    /// The follower writes the members to its disk for each part that lists them.
    private static InstallSnapshotRequestProto withoutRepeatedMembers(InstallSnapshotRequestProto part) {
        return part.getSnapshotChunk().getRequestIndex() == 0
                        || part.getSnapshotChunk().getDone()
                ? part
                : part.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    }

    private InstallSnapshotReplyProto nextAnswer() throws IOException {
        Duration timeout = SILENCE_MAX.plus(line.allowance(PART_BYTES));
        try {
            for (long polls = timeout.toMillis() / POLL_MILLIS; polls > 0 && sender.isRunning(); polls--) {
                InstallSnapshotReplyProto answer = answers.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (answer != null) {
                    return answer;
                }
                if (failure != null && answers.isEmpty()) {
                    throw new IOException("the connection has failed", failure);
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the sender was stopped");
        }
        throw new IOException(sender.isRunning() ? "no answer within " + timeout : "the sender was stopped");
    }

    private boolean isAlreadyInstalled(InstallSnapshotReplyProto answer) throws IOException {
        return switch (answer.getResult()) {
            case SUCCESS -> false;
            case ALREADY_INSTALLED -> true;
            case NOT_LEADER -> {
                sender.onFollowerTerm(answer.getTerm());
                throw new IOException("the follower is in term " + answer.getTerm());
            }
            default -> throw new IOException("the follower has answered " + answer.getResult());
        };
    }

    /// The log's connection to the follower. Ratis has no public method for this, so reflection finds the field.
    private RaftServerProtocolServiceStub connection() throws IOException {
        PeerProxyMap<?> connections = sender.getServerRpc().getProxies();
        Object client = connections.getProxy(sender.getFollowerId());
        try {
            Field stub = client.getClass().getDeclaredField("asyncStub");
            stub.setAccessible(true);
            return (RaftServerProtocolServiceStub) stub.get(client);
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }

    @Override
    public void onNext(InstallSnapshotReplyProto answer) {
        sender.getFollower().updateLastRpcResponseTime();
        answers.add(answer);
    }

    @Override
    public void onError(Throwable cause) {
        failure = cause;
    }

    @Override
    public void onCompleted() {
        failure = new IOException("the follower has ended the call");
    }
}
