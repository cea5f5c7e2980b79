package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries out the removal of one member, in rounds that never wait for the log. One thread runs them.
///
/// 1. It waits for its turn ([RemovalQueue]), and enters itself into the catalog as the current [VoterRemoval].
/// 2. The servers that stay count and copy the contents of a voter, for up to 20 s ([Departure]).
/// 3. It bars the store, unless another removal has taken over meanwhile; then it begins again.
/// 4. It hands over leadership, and has the leader change the members, if all voters that it counted on still vote.
///
/// While a member cannot read log format 6, removals are not entered, and only the check of the leader orders them.
public final class RemovalRun {
    private static final Duration QUEUE_PATIENCE = Duration.ofSeconds(70);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    /// For the count that names the losses of a forced removal.
    private static final Duration FORCED_PATIENCE = Duration.ofSeconds(5);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(35);
    private static final Duration RETRY = Duration.ofMillis(200);
    private static final Duration LOOK = Duration.ofMillis(5);

    private final Context context;
    private final Consensus consensus;
    private final Order order;
    private final Member leaving;
    private final VoterRemoval own;
    private final long orderedNanos;
    private @Nullable Phase next = this::catchUp;
    /// The record in the catalog when this run read it last.
    private Optional<VoterRemoval.Recorded> seen = Optional.empty();
    private long seenSinceNanos;
    private List<String> losses = List.of();

    /// The node on which the removal is ordered.
    ///
    /// @param isRecorded whether all members can read [Command.StepRemoval]
    /// @param clock monotonic, nanoseconds
    public record Context(
            NodeId self,
            Consensus consensus,
            Catalog catalog,
            Departure.Survey survey,
            boolean isRecorded,
            LongSupplier clock) {}

    /// @param isForced whether to go on although the majority or last copies are lost
    /// @param renewal is called just before the store is barred
    /// @param isTrial whether to end before that, still holding the turn
    public record Order(Member leaving, Predicate<Departure> isForced, Renewal renewal, boolean isTrial) {
        public Order(Member leaving, Predicate<Departure> isForced) {
            this(leaving, isForced, Optional::empty, false);
        }
    }

    @FunctionalInterface
    public interface Renewal {
        /// @return the store with which the node returns; empty if it leaves permanently
        Optional<StoreId> successor() throws IOException;
    }

    /// The cluster cannot do without a member.
    static final class Needed extends IOException {
        /// With the way out, for people.
        final String reason;

        private Needed(NodeId node, String reason) {
            super(node + " stays a member: " + reason + ", or accept the loss with --force");
            this.reason = reason;
        }
    }

    @FunctionalInterface
    private interface Phase {
        /// Sets the next phase, unless this one is to be repeated.
        ///
        /// @return the pause before that
        Duration run() throws IOException, InterruptedException;
    }

    public RemovalRun(Context context, Order order) {
        this.context = context;
        this.consensus = context.consensus();
        this.order = order;
        this.leaving = order.leaving();
        this.own = new VoterRemoval(
                VoterRemoval.Stage.PREPARING, leaving.node(), leaving.store(), context.self(), Optional.empty());
        this.orderedNanos = context.clock().getAsLong();
    }

    /// @return the pause before the next round; empty once the member is gone
    /// @throws IOException if the removal is refused, or cannot be made now; it is safe to order it again
    public Optional<Duration> round() throws IOException, InterruptedException {
        while (next != null) {
            Duration pause = next.run();
            if (!pause.isZero()) {
                return Optional.of(pause);
            }
        }
        return Optional.empty();
    }

    /// The accepted losses, each as a clause for people.
    public List<String> losses() {
        return losses;
    }

    // --- the turn ---

    private Duration catchUp() throws IOException {
        requireAnotherServer();
        return whenApplied(consensus::readIndex, this::awaitTurn);
    }

    private void requireAnotherServer() throws IOException {
        MemberList members = consensus.members();
        if (members.all().equals(List.of(leaving))) {
            throw new IOException(leaving.node() + " is the only member: to end the cluster, stop it");
        }
        if (members.servers().equals(List.of(leaving))) {
            throw new IOException(leaving.node() + " is the only member with the folder: let another server in first");
        }
    }

    private Duration awaitTurn() throws IOException {
        if (isGone()) {
            return then(null);
        }
        Optional<String> obstacle = context.isRecorded() ? obstacle() : Optional.empty();
        if (obstacle.isPresent() && hasPassed(orderedNanos, QUEUE_PATIENCE)) {
            throw new IOException(leaving.node() + " stays a member for now, because " + obstacle.get()
                    + " and members change one at a time: repeat the command later");
        }
        if (obstacle.isPresent()) {
            return RETRY;
        }
        requireAnotherServer();
        return context.isRecorded() ? record(own, this::beginSurvey) : then(this::beginSurvey);
    }

    private Optional<String> obstacle() {
        Optional<VoterRemoval.Recorded> now = context.catalog().read(Catalog.View::removal);
        if (!now.equals(seen)) {
            seen = now;
            seenSinceNanos = context.clock().getAsLong();
        }
        // A successor that has been removed is not waited for.
        return now.map(VoterRemoval.Recorded::removal)
                .filter(current -> current.successor()
                        .filter(store -> isBarred(current.node(), store))
                        .isEmpty())
                .flatMap(current -> queue(current).obstacle(own));
    }

    private boolean isBarred(NodeId node, StoreId store) {
        return context.catalog().read(view -> view.lostStores(node)).contains(store);
    }

    private RemovalQueue queue(VoterRemoval current) {
        return new RemovalQueue(
                current,
                consensus.members(),
                node -> !context.survey().answering(List.of(node)).isEmpty(),
                Duration.ofNanos(context.clock().getAsLong() - seenSinceNanos));
    }

    /// Replaces the record that this run has seen last. If another run came first, this one waits for its turn again.
    private Duration record(VoterRemoval removal, Phase done) {
        return decide(
                new Command.StepRemoval(
                        seen.map(VoterRemoval.Recorded::logIndex).orElse(0L), removal),
                () -> {
                    Optional<VoterRemoval.Recorded> now = context.catalog().read(Catalog.View::removal);
                    if (now.filter(one -> one.removal().equals(removal)).isEmpty()) {
                        return then(this::awaitTurn);
                    }
                    seen = now;
                    return then(done);
                });
    }

    // --- the contents ---

    private Duration beginSurvey() {
        long logIndex = context.catalog().appliedIndex();
        long beganNanos = context.clock().getAsLong();
        return then(() -> survey(logIndex, beganNanos));
    }

    private Duration survey(long logIndex, long beganNanos) throws IOException, InterruptedException {
        MemberList members = consensus.members();
        if (!members.voters().contains(leaving)) {
            return bar(List.of());
        }
        if (members.servers().equals(List.of(leaving))) {
            return giveUp(
                    new Needed(leaving.node(), "it is the only member with the folder. Let another server in first"));
        }
        Departure departure = Departure.survey(members, leaving, logIndex, context.survey());
        boolean isForced = order.isForced().test(departure);
        if (departure.isPreparing()
                && !hasPassed(beganNanos, isForced && departure.isCounted() ? FORCED_PATIENCE : PATIENCE)) {
            return RETRY;
        }
        losses = departure.losses();
        if (losses.isEmpty() || isForced) {
            return bar(members.voters().stream()
                    .filter(one -> !one.equals(leaving))
                    .map(Member::store)
                    .toList());
        }
        return giveUp(new Needed(
                leaving.node(),
                "without it, " + String.join("; ", losses)
                        + (departure.isPreparing()
                                ? ". The servers go on copying: repeat the command later"
                                : ". See lockstep status")));
    }

    private Duration giveUp(IOException refusal) throws IOException {
        if (context.isRecorded()) {
            // If this is lost, the next removal waits for the time limit.
            var _ = consensus.propose(CommandCodec.encode(
                    new Command.StepRemoval(seen.orElseThrow().logIndex(), own.at(VoterRemoval.Stage.GIVEN_UP))));
        }
        throw refusal;
    }

    // --- the change ---

    private Duration bar(List<StoreId> staying) throws IOException {
        if (order.isTrial()) {
            return then(null);
        }
        VoterRemoval decided = new VoterRemoval(
                VoterRemoval.Stage.DECIDED,
                own.node(),
                own.store(),
                own.by(),
                order.renewal().successor());
        MemberChange change = new MemberChange(leaving, MemberChange.Standing.GONE, staying);
        Phase barred = () -> handOver(consensus.members().servers(), () -> change(change));
        return context.isRecorded()
                ? record(decided, barred)
                : decide(new Command.PermitReplacement(leaving.node(), leaving.store()), barred);
    }

    /// Transfers leadership before the leader is removed, so that no election is needed.
    private Duration handOver(List<Member> candidates, Phase done) {
        List<Member> others =
                candidates.stream().filter(one -> !one.equals(leaving)).toList();
        if (others.isEmpty() || !leaving.node().equals(consensus.status().leader())) {
            return then(done);
        }
        CompletableFuture<Void> call = consensus.transferLeadership(others.getFirst());
        return whenEnded(call, () -> isDone(call) ? then(done) : handOver(others.subList(1, others.size()), done));
    }

    private Duration change(MemberChange change) {
        return retried(
                () -> consensus.change(change),
                () -> {
                    MemberList now = consensus.members();
                    return isGone()
                            || change.obstacle(now.voters(), now.servers()).isPresent();
                },
                call -> then(isDone(call) ? null : this::awaitTurn));
    }

    private boolean isGone() {
        return !MemberList.has(consensus.members().all(), leaving.store());
    }

    // --- waiting without blocking ---

    private Duration then(@Nullable Phase phase) {
        next = phase;
        return Duration.ZERO;
    }

    private Duration decide(Command command, Phase applied) {
        return whenApplied(() -> consensus.propose(CommandCodec.encode(command)), applied);
    }

    /// Continues once this node's catalog has the log index that a request returns.
    private Duration whenApplied(Supplier<CompletableFuture<Long>> request, Phase applied) {
        return retried(request, this::isGone, call -> {
            long beganNanos = context.clock().getAsLong();
            return then(() -> {
                if (isGone()) {
                    return then(null);
                }
                if (hasPassed(beganNanos, CALL_TIMEOUT)) {
                    throw new IOException(context.self() + " is still catching up: repeat the command later");
                }
                return context.catalog().appliedIndex() >= call.resultNow() ? then(applied) : LOOK;
            });
        });
    }

    /// Repeats a request that fails, as during an election.
    ///
    /// @param isPointless whether a failure is final
    /// @param ended receives the last call
    private <T> Duration retried(
            Supplier<CompletableFuture<T>> request,
            BooleanSupplier isPointless,
            Function<CompletableFuture<T>, Duration> ended) {
        return attempt(request, isPointless, ended, OptionalLong.empty());
    }

    private <T> Duration attempt(
            Supplier<CompletableFuture<T>> request,
            BooleanSupplier isPointless,
            Function<CompletableFuture<T>, Duration> ended,
            OptionalLong failingSinceNanos) {
        CompletableFuture<T> call = request.get();
        return whenEnded(call, () -> {
            if (isDone(call) || isPointless.getAsBoolean()) {
                return ended.apply(call);
            }
            long sinceNanos = failingSinceNanos.orElseGet(context.clock());
            if (hasPassed(sinceNanos, PATIENCE)) {
                // Throws the failure.
                var _ = Futures.await(call, Duration.ZERO);
            }
            next = () -> attempt(request, isPointless, ended, OptionalLong.of(sinceNanos));
            return RETRY;
        });
    }

    private Duration whenEnded(CompletableFuture<?> call, Phase ended) {
        long beganNanos = context.clock().getAsLong();
        return then(() -> {
            if (hasPassed(beganNanos, CALL_TIMEOUT)) {
                call.completeExceptionally(new IOException("not done in " + CALL_TIMEOUT.toSeconds() + " s"));
            }
            return call.isDone() ? then(ended) : LOOK;
        });
    }

    private static boolean isDone(CompletableFuture<?> call) {
        return call.state() == Future.State.SUCCESS;
    }

    private boolean hasPassed(long sinceNanos, Duration time) {
        return context.clock().getAsLong() - sinceNanos >= time.toNanos();
    }
}
