package dev.lockstep.replication.propose;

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

/// Sends proposals to the cluster until their outcomes are known: at least once, with an effect exactly once.
///
/// Proposals are numbered within a client session (Ongaro 2014, section 6.3). The log grants the session: the first
/// proposal changes nothing and takes a session number, and the catalog gives each number once. So no counter or clock
/// of this machine has to be right. The session is lost if another process has used it, as before a virtual machine was
/// reverted, or if a member has revoked it.
///
/// An outcome is taken from the catalog, never from the reply of the cluster: a proposal that was answered by an error
/// may still be committed. After an error all undecided proposals are sent again, unchanged and in order, and no new
/// one is sent before they are decided.
///
/// Owned by the folder's control loop, which calls every method.
public final class Proposer {
    private static final int IN_FLIGHT_MAX = 4;
    /// Over a far line a proposal takes several round trips until its outcome is known here.
    private static final int FAR_IN_FLIGHT_MAX = 12;

    /// Short: a new leader may be elected at any moment, and without one a retry costs nothing.
    private static final long RETRY_NANOS = 50_000_000;
    /// How long an outcome may take once the catalog has passed its commit. Then the proposal is sent again: its entry
    /// may have been in a snapshot.
    private static final long APPLY_PATIENCE_NANOS = 2_000_000_000;
    private static final long STALLED_NANOS = 500_000_000;
    /// Time without a decision before the first warning; each further one takes twice as long.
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
    /// Of the session, or the number to try next.
    private long incarnation;
    private long lastSequence;
    /// Proposals are being sent again: no new one is sent before all are decided.
    private boolean isRetrying;
    private boolean isRetryPlanned;
    private long retryAtNanos;
    private long undecidedSinceNanos;
    private long warnedAtNanos;
    private long warnAfterNanos = WARN_FIRST_NANOS;

    /// @param incarnation the first session number to try
    /// @param encoder     makes the command of a proposal
    /// @param loop        runs a task on the control loop
    /// @param clock       monotonic, nanoseconds
    /// @param wallClock   for the time that a proposal shows to people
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

    /// @param propose      takes a command; completes with its log index once it is committed
    /// @param windowBytes see `Consensus.windowBytes`
    /// @param changesMax in a proposal that all members can read
    public record Cluster(
            Function<Bytes, CompletableFuture<Long>> propose, IntSupplier windowBytes, IntSupplier changesMax) {}

    private enum State {
        CLOSED,
        OPENING,
        OPEN
    }

    /// The meaning of a commit for this node's proposals.
    public enum Consequence {
        NONE,
        /// The outcomes are those of a proposal that was under way.
        DECIDED,
        /// The session is open. No proposal of an earlier one can take effect any more.
        SESSION_OPENED,
        /// The proposals that were under way are no longer sent. Their fate is known once the next session is open.
        SESSION_LOST
    }

    private static final class InFlight {
        private final Receipt receipt;
        private final Bytes command;
        /// 0 until the cluster reports the commit.
        private long committedAtNanos;

        private long logIndex;
        /// The last reply of the cluster, for the log.
        private String answer = "none";

        private InFlight(Receipt receipt, Bytes command) {
            this.receipt = receipt;
            this.command = command;
        }
    }

    /// Whether proposals are under way, and none was decided for a while.
    public boolean isStalled() {
        return !inFlight.isEmpty() && clock.getAsLong() - undecidedSinceNanos > STALLED_NANOS;
    }

    public boolean hasSession() {
        return state == State.OPEN;
    }

    /// Asks the log for a session, unless one is open or asked for.
    ///
    /// @param used supplies the highest session number that is known to be taken
    public void openSession(LongSupplier used) {
        if (state == State.CLOSED) {
            state = State.OPENING;
            incarnation = Math.max(incarnation, used.getAsLong() + 1);
            Proposal opening = Proposal.opening(node, incarnation, wallClock.millis());
            Bytes command = encoder.apply(opening);
            propose(Receipt.of(opening.operation(), command), command);
        }
    }

    /// Whether a proposal can be sent now.
    public boolean hasRoom() {
        int window = cluster.windowBytes().getAsInt();
        return hasSession() && !isRetrying && (window == 0 ? inFlight.size() < IN_FLIGHT_MAX : hasRoomIn(window));
    }

    /// More than one window, because the answer may wait for a second crossing: that of the leader's entry.
    private boolean hasRoomIn(int window) {
        long unanswered = inFlight.values().stream()
                .filter(flight -> flight.committedAtNanos == 0)
                .mapToLong(flight -> flight.command.size())
                .sum();
        return inFlight.size() < FAR_IN_FLIGHT_MAX && unanswered < 3L * window / 2;
    }

    /// How many bytes of contents the next proposal should have.
    public int fittingBytes() {
        int window = cluster.windowBytes().getAsInt();
        return Math.min(Limits.PROPOSAL_CONTENT_BYTES_MAX, window == 0 ? Integer.MAX_VALUE : window / 3);
    }

    public int changesMax() {
        return cluster.changesMax().getAsInt();
    }

    /// Names the next proposal, so that it can be recorded before it is sent.
    public OperationId next() {
        return new OperationId(node, incarnation, lastSequence + 1);
    }

    /// @param operation from [#next]
    /// @param contents  the bytes of small files that the changes name
    /// @param person    as in [Proposal]
    public Bytes command(OperationId operation, List<Change> changes, List<Bytes> contents, String person) {
        return encoder.apply(new Proposal(operation, changes, contents, wallClock.millis(), person));
    }

    /// @param receipt of the command, with the id from [#next]
    /// @param command from [#command]; small enough for the log, because it is sent until it is decided
    public void propose(Receipt receipt, Bytes command) {
        lastSequence = receipt.operation().sequence();
        if (inFlight.isEmpty()) {
            progressed(clock.getAsLong());
        }
        InFlight flight = new InFlight(receipt, command);
        inFlight.put(lastSequence, flight);
        propose(flight);
    }

    /// Sends proposals again that may be lost.
    ///
    /// @param appliedIndex of this node's catalog
    public void step(long nowNanos, long appliedIndex) {
        retryUnapplied(nowNanos, appliedIndex);
        warnIfUndecided(nowNanos);
        if (isRetryPlanned && nowNanos - retryAtNanos >= 0) {
            retry();
        }
    }

    /// Nanoseconds until the next [#step] is due, [Long#MAX_VALUE] if none is.
    public long restNanos(long nowNanos) {
        if (isRetryPlanned) {
            return Math.max(0, retryAtNanos - nowNanos);
        }
        return inFlight.isEmpty() ? Long.MAX_VALUE : APPLY_PATIENCE_NANOS;
    }

    private void retryUnapplied(long nowNanos, long appliedIndex) {
        for (InFlight flight : inFlight.values()) {
            if (flight.committedAtNanos != 0 && appliedIndex < flight.logIndex) {
                // The entry is still on its way to this node.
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
                    .log("proposals are not committed; retrying");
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
        flight.answer = String.valueOf(failure);
        log.atDebug()
                .addKeyValue("operation", flight.receipt.operation())
                .addKeyValue("cause", String.valueOf(failure))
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

    /// Takes a commit that has outcomes.
    ///
    /// @param answered the proposal that they belong to
    public Consequence answered(Receipt answered) {
        InFlight flight = inFlight(answered.operation());
        if (flight == null) {
            return Consequence.NONE;
        }
        // An opening must be known to be this one, and repeating it costs little.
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

    /// The catalog has refused a proposal because its session has ended, or has gone on without it.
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
                            "the session has ended, because this node was unreachable, reverted or cloned; opening another one");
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

    /// The cluster refused a proposal because its predecessor is missing: all are sent again, in order.
    public void refusedForGap(OperationId operation, long nowNanos) {
        if (operation.node().equals(node) && operation.incarnation() == incarnation) {
            InFlight flight = inFlight.get(operation.sequence());
            if (flight != null) {
                flight.answer = "refused: an earlier one is missing";
            }
            planRetry(nowNanos);
        }
    }
}
