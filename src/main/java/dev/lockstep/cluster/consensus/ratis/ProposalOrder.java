package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.transport.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Preserves the order of a node's proposals on their way to the leader, although the calls run in parallel.
///
/// The node numbers its proposals, and the leader accepts each proposal only after the proposal with the previous
/// number. After a failed proposal or a change of leader, the node starts a new *stream* of numbers. Thread-safe.
final class ProposalOrder {
    /// The maximum number of proposal streams (sequences of numbered proposals) that a leader remembers. If the
    /// leader has forgotten a stream, the stream's proposals fail, and the proposing node starts a new stream.
    private static final int STREAMS_MAX = 256;
    /// How long the leader waits for a preceding proposal. On a slow link, a small proposal may overtake a larger
    /// one.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /// The leader to which this node currently sends its proposals. This field and the next two are used only on
    /// the proposing side.
    private @Nullable Member leader;
    private long stream;
    private long nextNumber;

    /// For each stream of proposals, how far the leader has accepted the proposals. The map is in
    /// least-recently-used order. Only the leader uses this field.
    private final Map<Long, Sequence> byStream = new LinkedHashMap<>(16, 0.75f, true);

    /// An encoded proposal with its sequence number. `stream` identifies the series of numbers, which restarts
    /// after a failure or a change of leader.
    record Numbered(long stream, Frame frame) {}

    /// Assigns the next sequence number to a proposal that will be sent to the leader. The numbers follow the
    /// order of the calls.
    synchronized Numbered number(Member to, Bytes command) {
        if (!to.equals(leader)) {
            leader = to;
            begin();
        }
        Wire.NumberedProposal proposal = Wire.NumberedProposal.newBuilder()
                .setStream(stream)
                .setNumber(nextNumber++)
                .build();
        return new Numbered(stream, Frame.of(command).within(proposal, Wire.NumberedProposal.COMMAND_FIELD_NUMBER));
    }

    /// Restarts the numbering of proposals in a new stream, so that later proposals do not wait for the failed
    /// proposal.
    synchronized void failed(Numbered proposal) {
        if (proposal.stream() == stream) {
            begin();
        }
    }

    private void begin() {
        stream = ThreadLocalRandom.current().nextLong();
        nextNumber = 0;
    }

    /// Calls `entering` with the command once all proposals with lower numbers have entered the log.
    ///
    /// @throws IOException if an earlier proposal does not arrive in time
    <T> T inTurn(Bytes frame, Function<Bytes, T> entering) throws IOException, InterruptedException {
        Wire.NumberedProposal proposal = Messages.decode(Wire.NumberedProposal.parser(), frame);
        awaitTurn(proposal.getStream(), proposal.getNumber());
        try {
            return entering.apply(Messages.copy(proposal.getCommand()));
        } finally {
            passed(proposal.getStream(), proposal.getNumber());
        }
    }

    private void awaitTurn(long ofStream, long number) throws IOException, InterruptedException {
        try {
            Futures.await(turn(ofStream, number), PATIENCE);
        } catch (IOException missing) {
            throw new IOException("an earlier proposal is missing", missing);
        }
    }

    private synchronized CompletableFuture<Void> turn(long ofStream, long number) {
        Sequence turns = turns(ofStream);
        if (number <= turns.next) {
            return CompletableFuture.completedFuture(null);
        }
        return turns.waiting.computeIfAbsent(number, _ -> new CompletableFuture<>());
    }

    private void passed(long ofStream, long number) {
        CompletableFuture<Void> follower;
        synchronized (this) {
            Sequence turns = turns(ofStream);
            turns.next = Math.max(turns.next, number + 1);
            follower = turns.waiting.remove(number + 1);
        }
        if (follower != null) {
            follower.complete(null);
        }
    }

    private Sequence turns(long ofStream) {
        if (byStream.size() >= STREAMS_MAX && !byStream.containsKey(ofStream)) {
            byStream.remove(byStream.keySet().iterator().next());
        }
        return byStream.computeIfAbsent(ofStream, _ -> new Sequence());
    }

    /// Tracks how far the leader has accepted one series of numbered proposals.
    private static final class Sequence {
        private final Map<Long, CompletableFuture<Void>> waiting = new HashMap<>();
        private long next;
    }
}
