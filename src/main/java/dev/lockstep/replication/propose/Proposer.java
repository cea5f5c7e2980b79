package dev.lockstep.replication.propose;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import java.time.InstantSource;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends proposals to the cluster until their outcomes are known. Each proposal is sent at least once, and takes
/// effect exactly once.
///
/// Proposals are numbered within a client session (Ongaro 2014, section 6.3). A session is granted through the
/// Raft log: the first proposal of a session changes no file and only claims a session number, and the catalog
/// grants each number only once. Correctness therefore does not depend on any counter or clock on this machine.
/// The session is lost if another process has used it, for example before a virtual machine was reverted to a
/// snapshot, or if a member has revoked it.
///
/// An outcome is always taken from the catalog and never from the cluster's reply, because a proposal that was
/// answered with an error may still be committed. After an error, all pending proposals are sent again, unchanged
/// and in order. No new proposal is sent until the outcomes of all pending proposals are known.
///
/// Only the folder's control loop uses this class.
public final class Proposer {
    private static final int IN_FLIGHT_MAX = 4;
    private static final int SATURATING_CHANGES = 512;
    /// The maximum number of proposals in flight over a high-latency link, where an outcome takes several round
    /// trips.
    private static final int FAR_IN_FLIGHT_MAX = 12;

    /// The delay before a retry. It is short because a new leader may be elected at any time, and a retry costs
    /// nothing while there is no leader.
    private static final long RETRY_NANOS = 50_000_000;
    /// How long to wait for the outcome of a committed proposal, once this node has applied the Raft log up to
    /// that proposal. After this timeout the proposal is sent again. The outcome can be missing if the log entry
    /// arrived inside a Raft snapshot.
    private static final long APPLY_PATIENCE_NANOS = 2_000_000_000;
    private static final long STALLED_NANOS = 500_000_000;
    /// How long proposals may be pending before the first warning is logged. The interval doubles with each
    /// warning.
    private static final long WARN_FIRST_NANOS = 10_000_000_000L;
    private static final long WARN_LAST_NANOS = 600_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(Proposer.class);

    private final NodeId node;
    private final Cluster cluster;
    private final Function<Proposal, Bytes> encoder;
    private final InstantSource wallClock;
    private final Executor loop;
    private final LongSupplier clock;
    private final NavigableMap<Long, InFlight> inFlight = new TreeMap<>();
    private State state = State.CLOSED;
    /// The number of the current session, or the number to try next if no session is open.
    private long incarnation;
    private long lastSequence;
    /// Whether proposals are being retried. No new proposal is sent meanwhile.
    private boolean isRetrying;
    private boolean isRetryPlanned;
    private long retryAtNanos;
    private long undecidedSinceNanos;
    private long warnedAtNanos;
    private long warnAfterNanos = WARN_FIRST_NANOS;

    /// @param incarnation the first session number to try
    /// @param encoder encodes a proposal as a command for the Raft log
    /// @param loop runs a task on the control loop
    /// @param clock a monotonic clock, in nanoseconds
    /// @param wallClock supplies the timestamp of a proposal, which is shown to users
    public Proposer(
            NodeId node,
            long incarnation,
            Cluster cluster,
            Function<Proposal, Bytes> encoder,
            Executor loop,
            LongSupplier clock,
            InstantSource wallClock) {
        this.node = node;
        this.incarnation = incarnation;
        this.cluster = cluster;
        this.encoder = encoder;
        this.wallClock = wallClock;
        this.loop = loop;
        this.clock = clock;
        progressed(clock.getAsLong());
    }

    /// The operations of the cluster that the proposer needs.
    ///
    /// @param propose submits a command, and returns a future that completes with the log index of the committed
    ///     command
    /// @param windowBytes the congestion window of the high-latency link that proposals have to cross; 0 if there
    ///     is none
    public record Cluster(Function<Bytes, CompletableFuture<Long>> propose, IntSupplier windowBytes) {}

    private enum State {
        CLOSED,
        OPENING,
        OPEN
    }

    /// What a commit means for this node's proposals.
    public enum Consequence {
        NONE,
        /// The commit contains the outcomes of a pending proposal.
        DECIDED,
        /// The session is now open. No proposal from an earlier session can take effect any more.
        SESSION_OPENED,
        /// The session was lost, and the pending proposals are no longer retried. Whether they took effect is
        /// known once the next session is open.
        SESSION_LOST
    }

    private static final class InFlight {
        private final Receipt receipt;
        private final Bytes command;
        /// The time at which the cluster reported the commit; 0 until then.
        private long committedAtNanos;

        private long logIndex;
        /// The last reply of the cluster, which is included in warnings.
        private String answer = "none";

        private InFlight(Receipt receipt, Bytes command) {
            this.receipt = receipt;
            this.command = command;
        }
    }

    /// Returns whether proposals are pending and no outcome has arrived for 500 ms.
    public boolean isStalled() {
        return !inFlight.isEmpty() && clock.getAsLong() - undecidedSinceNanos > STALLED_NANOS;
    }

    public boolean hasSession() {
        return state == State.OPEN;
    }

    /// Requests a session from the cluster, unless a session is already open or has been requested.
    ///
    /// @param used supplies the highest session number that is known to be in use
    public void openSession(LongSupplier used) {
        if (state == State.CLOSED) {
            state = State.OPENING;
            incarnation = Math.max(incarnation, used.getAsLong() + 1);
            Proposal opening = Proposal.opening(node, incarnation, wallClock.millis());
            Bytes command = encoder.apply(opening);
            propose(Receipt.of(opening.operation(), command), command);
        }
    }

    /// Returns whether another proposal can be sent now.
    public boolean hasRoom() {
        int window = cluster.windowBytes().getAsInt();
        return hasSession() && !isRetrying && (window == 0 ? inFlight.size() < IN_FLIGHT_MAX : fitsIntoWindow(window));
    }

    /// Returns whether this many changes in flight keep a nearby cluster busy. More would only delay the next
    /// save.
    public boolean isSaturatedBy(long changes) {
        return (changes >= SATURATING_CHANGES
                        || (changes >= SATURATING_CHANGES / 4 && inFlight.size() >= IN_FLIGHT_MAX - 1))
                && cluster.windowBytes().getAsInt() == 0;
    }

    /// Returns whether another proposal may be sent over a high-latency link. The unanswered proposals may total
    /// 1.5 times the link's congestion window, in bytes. One window is not enough, because each answer may be
    /// delayed while the leader's log entry crosses the same link.
    private boolean fitsIntoWindow(int window) {
        long unanswered = inFlight.values().stream()
                .filter(flight -> flight.committedAtNanos == 0)
                .mapToLong(flight -> flight.command.size())
                .sum();
        return inFlight.size() < FAR_IN_FLIGHT_MAX && unanswered < 3L * window / 2;
    }

    /// Returns whether proposals cross a high-latency link.
    public boolean isFar() {
        return cluster.windowBytes().getAsInt() != 0;
    }

    /// Returns the recommended maximum number of bytes of file contents in the next proposal.
    public int fittingBytes() {
        int window = cluster.windowBytes().getAsInt();
        return Math.min(Limits.PROPOSAL_CONTENT_BYTES_MAX, window == 0 ? Integer.MAX_VALUE : window / 3);
    }

    /// Returns the id of the next proposal, so that the caller can record the proposal before it is sent.
    public OperationId next() {
        return new OperationId(node, incarnation, lastSequence + 1);
    }

    /// Encodes a proposal as a command for the Raft log.
    ///
    /// @param operation the id from [#next]
    /// @param contents the contents of the small files that the changes refer to
    /// @param person see [Proposal]
    public Bytes command(OperationId operation, List<Change> changes, List<Bytes> contents, String person) {
        return encoder.apply(new Proposal(operation, changes, contents, wallClock.millis(), person));
    }

    /// Sends a proposal, and keeps retrying until the outcome is known.
    ///
    /// @param receipt the receipt of the command, with the id from [#next]
    /// @param command the result of [#command]. It must fit into a log entry, because an oversized command would
    ///     be retried indefinitely
    public void propose(Receipt receipt, Bytes command) {
        lastSequence = receipt.operation().sequence();
        if (inFlight.isEmpty()) {
            progressed(clock.getAsLong());
        }
        InFlight flight = new InFlight(receipt, command);
        inFlight.put(lastSequence, flight);
        propose(flight);
    }

    /// Resends the proposals that may have been lost.
    ///
    /// @param appliedIndex the applied index of this node's catalog
    public void step(long nowNanos, long appliedIndex) {
        retryUnapplied(nowNanos, appliedIndex);
        warnIfUndecided(nowNanos);
        if (isRetryPlanned && nowNanos - retryAtNanos >= 0) {
            retry();
        }
    }

    /// Returns the nanoseconds until the next [#step] is due, or [Long#MAX_VALUE] if no proposal is pending.
    public long restNanos(long nowNanos) {
        if (isRetryPlanned) {
            return Math.max(0, retryAtNanos - nowNanos);
        }
        return inFlight.isEmpty() ? Long.MAX_VALUE : APPLY_PATIENCE_NANOS;
    }

    private void retryUnapplied(long nowNanos, long appliedIndex) {
        for (InFlight flight : inFlight.values()) {
            if (flight.committedAtNanos != 0 && appliedIndex < flight.logIndex) {
                // This node has not applied the log entry yet, so restart the timeout.
                flight.committedAtNanos = nowNanos;
            } else if (flight.committedAtNanos != 0 && nowNanos - flight.committedAtNanos > APPLY_PATIENCE_NANOS) {
                flight.committedAtNanos = 0;
                planRetry(nowNanos);
            }
        }
    }

    private void warnIfUndecided(long nowNanos) {
        if (inFlight.isEmpty()) {
            progressed(nowNanos);
        } else if (nowNanos - warnedAtNanos > warnAfterNanos) {
            InFlight oldest = inFlight.firstEntry().getValue();
            log.atWarn()
                    .addKeyValue("operation", oldest.receipt.operation())
                    .addKeyValue("proposals", inFlight.size())
                    .addKeyValue("seconds", (nowNanos - undecidedSinceNanos) / 1_000_000_000)
                    .addKeyValue("lastAnswer", oldest.answer)
                    .log("the cluster has not committed this node's changes yet; retrying");
            warnedAtNanos = nowNanos;
            warnAfterNanos = Math.min(2 * warnAfterNanos, WARN_LAST_NANOS);
        }
    }

    private void progressed(long nowNanos) {
        undecidedSinceNanos = nowNanos;
        warnedAtNanos = nowNanos;
        warnAfterNanos = WARN_FIRST_NANOS;
    }

    private void propose(InFlight flight) {
        var _ = cluster.propose()
                .apply(flight.command)
                .whenComplete((logIndex, failure) -> loop.execute(() -> answered(flight, logIndex, failure)));
    }

    private void answered(InFlight flight, @Nullable Long logIndex, @Nullable Throwable failure) {
        if (inFlight.get(flight.receipt.operation().sequence()) != flight) {
            return;
        }
        if (logIndex != null) {
            flight.logIndex = logIndex;
            flight.committedAtNanos = clock.getAsLong();
            flight.answer = "committed";
            return;
        }
        flight.answer = failure == null ? "failed" : Causes.message(failure);
        log.atDebug()
                .addKeyValue("operation", flight.receipt.operation())
                .addKeyValue("cause", flight.answer)
                .log("proposal failed; will retry");
        planRetry(clock.getAsLong());
    }

    private void planRetry(long nowNanos) {
        isRetrying = true;
        if (!isRetryPlanned) {
            isRetryPlanned = true;
            retryAtNanos = nowNanos + RETRY_NANOS;
        }
    }

    private void retry() {
        isRetryPlanned = false;
        inFlight.values().forEach(this::propose);
    }

    /// Processes a committed proposal that the catalog has applied, with one outcome for each change. If the
    /// proposal is one of this node's pending proposals, it is no longer retried. If another process has used the
    /// same proposal id, the session is lost.
    ///
    /// @param answered the id and the checksum of the committed proposal
    public Consequence answered(Receipt answered) {
        InFlight flight = inFlight(answered.operation());
        if (flight == null) {
            return Consequence.NONE;
        }
        // A proposal that opens a session counts as this node's own only if its id and checksum match
        // exactly. If there is any doubt, it is cheap to open another session.
        if (state == State.OPENING ? !flight.receipt.equals(answered) : !flight.receipt.matches(answered)) {
            return loseSession();
        }
        inFlight.remove(answered.operation().sequence());
        progressed(clock.getAsLong());
        if (inFlight.isEmpty()) {
            endRetries();
        }
        Consequence effect = state == State.OPENING ? Consequence.SESSION_OPENED : Consequence.DECIDED;
        state = State.OPEN;
        return effect;
    }

    /// Processes a committed proposal that the catalog has refused, because the session has ended or the sequence
    /// number was already used. If the proposal is one of this node's pending proposals, the session is lost.
    public Consequence outdated(OperationId operation) {
        return inFlight(operation) == null ? Consequence.NONE : loseSession();
    }

    private @Nullable InFlight inFlight(OperationId operation) {
        return operation.node().equals(node) && operation.incarnation() == incarnation
                ? inFlight.get(operation.sequence())
                : null;
    }

    private Consequence loseSession() {
        if (hasSession()) {
            log.atInfo()
                    .addKeyValue("session", incarnation)
                    .log(
                            "opening a new session with the cluster, because this node was unreachable, restored from a snapshot or cloned");
        }
        state = State.CLOSED;
        incarnation++;
        inFlight.clear();
        endRetries();
        return Consequence.SESSION_LOST;
    }

    private void endRetries() {
        isRetryPlanned = false;
        isRetrying = false;
    }

    /// Resends all pending proposals in order, after the catalog has refused one of them because the preceding
    /// proposal was missing.
    public void refusedForGap(OperationId operation, long nowNanos) {
        if (operation.node().equals(node) && operation.incarnation() == incarnation) {
            InFlight flight = inFlight.get(operation.sequence());
            if (flight != null) {
                flight.answer = "refused: an earlier proposal is missing";
            }
            planRetry(nowNanos);
        }
    }
}
