package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.ReplicatedState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// One node's connection to the [SimulatedLog], from the start of the node until it stops.
final class SimulatedNode implements Consensus {
    private static final Duration MEMBERS_PATIENCE = Duration.ofSeconds(30);

    private final SimulatedLog log;
    private final Member self;
    final ReplicatedState state;
    final SimulatedLog.Disk disk;
    boolean isRunning = true;
    boolean isWritingSnapshot;
    /// The index of the last log entry that was passed to the state machine since the node started.
    long handedIndex;
    /// The time at which this node's most recent proposal reaches the leader. The next proposal never arrives
    /// before this time, so that proposals stay in order.
    private long lastArrivalNanos;

    SimulatedNode(SimulatedLog log, Member self, ReplicatedState state, SimulatedLog.Disk disk) {
        this.log = log;
        this.self = self;
        this.state = state;
        this.disk = disk;
    }

    Member self() {
        return self;
    }

    @Override
    public CompletableFuture<Long> propose(Bytes command) {
        CompletableFuture<Long> answer = asked(log.patience());
        if (!state.isReadable(command) || command.size() > Limits.COMMAND_BYTES_MAX) {
            answer.completeExceptionally(new IOException("not a command"));
            return answer;
        }
        SimulatedLog.Fate fate = log.fateOfProposal();
        lastArrivalNanos =
                Math.max(lastArrivalNanos, log.time.nowNanos() + log.delay().toNanos());
        switch (fate) {
            case ARRIVES -> log.time.at(lastArrivalNanos, () -> arrive(command, answer));
            case UNANSWERED -> log.time.at(lastArrivalNanos, () -> arrive(command, new CompletableFuture<>()));
            case LATE -> log.time.after(log.patience().plus(log.delay()), () -> arrive(command, answer));
            case LOST -> {}
        }
        return answer;
    }

    private void arrive(Bytes command, CompletableFuture<Long> answer) {
        if (!log.hears(this)) {
            answer.completeExceptionally(new IOException("no leader is known"));
            return;
        }
        long logIndex = log.append(command);
        log.time.after(log.delay(), () -> answerIfRunning(answer, logIndex));
    }

    private void answerIfRunning(CompletableFuture<Long> answer, long logIndex) {
        if (isRunning) {
            answer.complete(logIndex);
        }
    }

    @Override
    public CompletableFuture<Long> readIndex() {
        CompletableFuture<Long> answer = asked(log.patience());
        log.time.after(log.delay(), () -> {
            if (log.hears(this)) {
                long logIndex = log.lastIndex();
                log.time.after(log.delay(), () -> answerIfRunning(answer, logIndex));
            } else {
                answer.completeExceptionally(new IOException("no leader is known"));
            }
        });
        return answer;
    }

    /// Returns a future for a request. The future fails if the request is not answered within the timeout.
    private <T> CompletableFuture<T> asked(Duration patience) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        if (!isRunning) {
            answer.completeExceptionally(new IOException("stopped"));
        }
        log.time.after(patience, () -> answer.completeExceptionally(new IOException("no answer")));
        return answer;
    }

    @Override
    public boolean discardUpTo(long logIndex) {
        return log.discardUpTo(this, logIndex);
    }

    @Override
    public ConsensusStatus status() {
        boolean hears = log.hears(this);
        boolean isLeader = log.isLeader(this);
        return new ConsensusStatus(
                isLeader ? RaftRole.LEADER : RaftRole.FOLLOWER,
                hears ? log.leader().map(Member::node).orElse(null) : null,
                log.term(),
                isLeader ? log.lastIndex() : disk.knownIndex,
                handedIndex,
                disk.snapshot == null ? -1 : disk.snapshot.logIndex(),
                hears,
                members().voters().stream()
                        .filter(member -> !member.equals(self))
                        .map(member -> new ConsensusStatus.Peer(member.node(), -1, -1))
                        .toList());
    }

    @Override
    public MemberList members() {
        boolean knowsNone = disk.knownIndex == 0 && !log.isFounder(self);
        MemberList known = log.listAt(disk.knownIndex);
        return knowsNone
                ? new MemberList(disk.knownIndex, List.of(), List.of())
                : new MemberList(
                        disk.knownIndex,
                        known.voters(),
                        known.learners(),
                        known.witness(),
                        known.readers(),
                        known.writers());
    }

    @Override
    public CompletableFuture<Void> change(MemberChange change) {
        CompletableFuture<Void> done = asked(MEMBERS_PATIENCE);
        log.time.after(log.delay(), () -> {
            if (log.hears(this)) {
                log.change(change, done);
            }
        });
        return done;
    }

    @Override
    public CompletableFuture<Void> transferLeadership(Member to) {
        CompletableFuture<Void> done = asked(MEMBERS_PATIENCE);
        log.time.after(log.delay(), () -> {
            if (log.hears(this)) {
                log.handOver(to, done);
            }
        });
        return done;
    }

    @Override
    public void close() {
        log.stop(self);
    }
}
