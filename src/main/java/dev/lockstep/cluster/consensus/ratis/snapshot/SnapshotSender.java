package dev.lockstep.cluster.consensus.ratis.snapshot;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/// Sends one snapshot to one follower, with backpressure: only a limited number of parts is in flight, and a part
/// can be garbage-collected as soon as it has been sent. The transfer has no overall timeout. It fails only if
/// the follower stops responding.
///
/// This class replaces the snapshot sender of Ratis 3.3, but uses the same messages. The Ratis sender keeps
/// each part on the heap until the part's deadline, even if the part was acknowledged, so a fast link fills the
/// heap. The Ratis sender also fails if an answer arrives before the part has been recorded as sent.
///
/// The thread of the follower's `EntrySender` runs the transfer. Answers arrive on any thread.
public final class SnapshotSender implements StreamObserver<InstallSnapshotReplyProto> {
    /// The size of one part of a snapshot. The parts are small, because on a slow link the answers to these parts
    /// are the leader's only sign that the follower is alive.
    public static final int PART_BYTES = 64 << 10;

    private static final int WINDOW_PARTS_MAX = 32;

    /// The timeout for an answer. A follower may delay its answer to the last part of a snapshot (see
    /// [SnapshotLoading]), and this timeout is longer than that delay.
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

    private static final long POLL_MILLIS = 100;

    private final GrpcLogAppender sender;
    private final NetworkLink link;

    /// The follower's answers. The queue holds at most one answer for each part in flight.
    private final BlockingQueue<InstallSnapshotReplyProto> answers = new LinkedBlockingQueue<>();

    private volatile @Nullable Throwable failure;

    public SnapshotSender(GrpcLogAppender sender, NetworkLink link) {
        this.sender = sender;
        this.link = link;
    }

    /// Sends the snapshot. Returns once the follower has the snapshot, or has committed all entries that the
    /// snapshot covers.
    ///
    /// @throws IOException if the transfer fails, or if this node no longer replicates to the follower
    public void send(SnapshotInfo snapshot) throws IOException {
        StreamObserver<InstallSnapshotRequestProto> call = RatisInternals.connection(
                        sender.getServer().getRaftServer(), sender.getFollowerId())
                .installSnapshot(this);
        try {
            String id = UUID.randomUUID().toString();
            send(sender.newInstallSnapshotRequests(id, snapshot).iterator(), call);
            call.onCompleted();
        } catch (IOException | IllegalStateException failed) {
            // Ratis throws an IllegalStateException if it cannot read the snapshot.
            call.onError(failed);
            throw new IOException("cannot send the snapshot of index " + snapshot.getIndex(), failed);
        }
    }

    private void send(Iterator<InstallSnapshotRequestProto> parts, StreamObserver<InstallSnapshotRequestProto> call)
            throws IOException {
        int unanswered = 0;
        while (parts.hasNext() || unanswered > 0) {
            if (parts.hasNext() && unanswered < windowParts()) {
                InstallSnapshotRequestProto part = parts.next();
                // Ratis labels each part with the current term, which may already belong to another leader.
                if (!sender.isRunning()) {
                    throw new IOException("the sender was stopped");
                }
                call.onNext(withoutRepeatedMembers(part));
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
        return link.isFar() ? Math.clamp(link.entries().bytes() / PART_BYTES, 2, WINDOW_PARTS_MAX) : WINDOW_PARTS_MAX;
    }

    /// Removes the member list from a snapshot part, unless the part is the first or the last one. The follower
    /// would otherwise write the list to disk once for every part.
    private static InstallSnapshotRequestProto withoutRepeatedMembers(InstallSnapshotRequestProto part) {
        return part.getSnapshotChunk().getRequestIndex() == 0
                        || part.getSnapshotChunk().getDone()
                ? part
                : part.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    }

    private InstallSnapshotReplyProto nextAnswer() throws IOException {
        Duration timeout = SILENCE_MAX.plus(link.allowance(PART_BYTES));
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
                throw new IOException("the follower refused the snapshot, because the follower is already in Raft"
                        + " term " + answer.getTerm());
            }
            default -> throw new IOException("the follower refused the snapshot with the result " + answer.getResult());
        };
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
        failure = new IOException("the follower has closed the call");
    }
}
