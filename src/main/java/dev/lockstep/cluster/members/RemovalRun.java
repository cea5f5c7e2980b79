package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Removes one member from the cluster. The work is done in repeated calls of [#round], which never wait for a
/// commit. Only one thread may make these calls.
///
/// 1. The run waits until earlier removals have finished (see [RemovalQueue]), and records itself in the catalog
///    as the current [VoterRemoval].
/// 2. If the member is a voter, the remaining servers get up to 20 s to copy the file contents that would
///    otherwise have too few copies (see [Departure]).
/// 3. The run permanently bans the member's state directory from the cluster. If another removal has become the
///    current one in the meantime, the run starts again instead.
/// 4. The run transfers leadership if necessary, and asks the leader to change the member list. The leader
///    refuses if any of the voters that were expected to remain has left in the meantime.
///
/// A run can also transfer the member's vote to a reader, which is called the *heir*. The heir is promoted before
/// step 2, step 3 is skipped, and step 4 makes the member a reader instead of removing it.
public final class RemovalRun {
    private static final Duration QUEUE_PATIENCE = Duration.ofSeconds(70);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    /// How long a removal with `--force` waits for the remaining servers to check and copy file contents. The
    /// wait lets the removal report which files are lost.
    private static final Duration FORCED_PATIENCE = Duration.ofSeconds(5);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(35);
    private static final Duration RETRY = Duration.ofMillis(200);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final Context context;
    private final Consensus consensus;
    private final Order order;
    private final Member leaving;
    private final VoterRemoval own;
    private final long orderedNanos;
    private @Nullable Phase next = this::catchUp;
    /// The removal that was recorded in the catalog when this run last read it.
    private Optional<VoterRemoval.Recorded> seen = Optional.empty();
    private long seenSinceNanos;
    private List<String> losses = List.of();

    /// The components that a removal needs from the node on which it runs.
    ///
    /// @param clock a monotonic clock in nanoseconds
    public record Context(
            NodeId self, Consensus consensus, Catalog catalog, Departure.Survey survey, LongSupplier clock) {}

    /// A request to remove a member.
    ///
    /// @param isForced decides whether to continue even if the quorum or the last copies of files would be lost
    /// @param renewal called just before the member's state directory is permanently banned
    /// @param heir the member that takes over the vote, or empty if the member leaves the cluster
    public record Order(
            Member leaving, Predicate<Departure> isForced, Renewal renewal, Purpose purpose, Optional<Member> heir) {
        public Order(Member leaving, Renewal renewal, Purpose purpose) {
            this(leaving, _ -> false, renewal, purpose, Optional.empty());
        }

        public Order(Member leaving, Predicate<Departure> isForced) {
            this(leaving, isForced, Optional::empty, Purpose.DEPARTURE, Optional.empty());
        }

        public static Order transfer(Member voter, Member heir) {
            return new Order(voter, _ -> false, Optional::empty, Purpose.DEPARTURE, Optional.of(heir));
        }
    }

    public enum Purpose {
        /// The member leaves the cluster, or gives up its vote.
        DEPARTURE,
        /// The run only checks that a key renewal is possible, and stops before the member's state directory is
        /// banned. Later removals in the [RemovalQueue] keep waiting for the renewal.
        RENEWAL_CHECK,
        /// The member rejoins with a new key.
        RENEWAL
    }

    @FunctionalInterface
    public interface Renewal {
        /// @return the new id of the state directory with which the node will rejoin, or empty if the node
        ///     leaves permanently
        Optional<StoreId> successor() throws IOException;
    }

    /// Thrown when a removal is refused because the cluster still needs the member.
    static final class Needed extends IOException {
        /// A human-readable reason for the refusal, including the remedy.
        final String reason;

        private Needed(NodeId node, String reason) {
            super(node + " stays a member: " + reason + ", or accept the loss with --force");
            this.reason = reason;
        }
    }

    @FunctionalInterface
    private interface Phase {
        /// Runs this phase. The phase either selects the next phase, or is run again.
        ///
        /// @return the pause before the next phase runs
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

    /// Runs phases until one of them has to wait.
    ///
    /// @return the pause before the next round, or empty once the member has been removed
    /// @throws IOException if the removal is refused or cannot be made now; it is safe to request it again
    public Optional<Duration> round() throws IOException, InterruptedException {
        while (next != null) {
            Duration pause = next.run();
            if (!pause.isZero()) {
                return Optional.of(pause);
            }
        }
        return Optional.empty();
    }

    /// Returns a human-readable description of each risk that was accepted by forcing the removal, such as losing
    /// files or the quorum.
    public List<String> losses() {
        return losses;
    }

    // --- waiting for other removals ---

    private Duration catchUp() throws IOException {
        requireAnotherServer();
        return whenApplied(consensus::readIndex, this::awaitTurn);
    }

    private void requireAnotherServer() throws IOException {
        MemberList members = consensus.members();
        if (members.all().equals(List.of(leaving))) {
            throw new IOException(leaving.node()
                    + " is the only member and cannot be removed: to shut down the cluster, stop the node");
        }
        if (members.servers().equals(List.of(leaving))) {
            throw new IOException(leaving.node() + " is the only member that has a copy of the folder: add another"
                    + " server first");
        }
    }

    private Duration awaitTurn() throws IOException {
        if (isGone()) {
            return then(null);
        }
        Optional<String> obstacle = obstacle();
        if (obstacle.isPresent() && hasPassed(orderedNanos, QUEUE_PATIENCE)) {
            throw new IOException(leaving.node() + " stays a member for now, because " + obstacle.get() + "."
                    + " Membership changes are made one at a time: repeat the command later");
        }
        if (obstacle.isPresent()) {
            return RETRY;
        }
        requireAnotherServer();
        Phase first = order.heir().isPresent() ? this::promoteHeir : this::beginSurvey;
        return record(own, first);
    }

    private Optional<String> obstacle() {
        Optional<VoterRemoval.Recorded> now = context.catalog().read(Catalog.View::removal);
        if (!now.equals(seen)) {
            seen = now;
            seenSinceNanos = context.clock().getAsLong();
        }
        // A removal normally waits until another node has finished its key rotation. If that node's new key
        // is banned too, the rotation can never finish, so do not wait.
        return now.map(VoterRemoval.Recorded::removal)
                .filter(current -> current.successor()
                        .filter(store -> isBarred(current.node(), store))
                        .isEmpty())
                .flatMap(current -> order.purpose() == Purpose.DEPARTURE
                        ? queue(current).obstacle(own)
                        : queue(current).obstacleToRenewal(own));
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

    /// Stores `removal` as the current removal in the catalog (compare-and-set). If a concurrent removal has
    /// changed the catalog's record first, this removal has to wait for its turn again.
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

    // --- counting and copying file contents ---

    private Duration beginSurvey() {
        long logIndex = context.catalog().appliedIndex();
        long beganNanos = context.clock().getAsLong();
        return then(() -> survey(logIndex, beganNanos));
    }

    private Duration survey(long logIndex, long beganNanos) throws IOException, InterruptedException {
        MemberList members = consensus.members();
        if (!MemberList.has(members.voters(), leaving.store())) {
            return order.heir().isPresent() ? then(this::endTransfer) : bar(List.of());
        }
        if (members.servers().equals(List.of(leaving))) {
            return giveUp(
                    new Needed(leaving.node(), "no other member has a copy of the folder. Add another server first"));
        }
        Departure departure = Departure.survey(members, leaving, logIndex, context.survey());
        boolean isForced = order.isForced().test(departure);
        if (departure.isPreparing()
                && !hasPassed(beganNanos, isForced && departure.isCounted() ? FORCED_PATIENCE : PATIENCE)) {
            return RETRY;
        }
        if (order.heir().isPresent()) {
            return demote(departure);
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
                "without " + leaving.node() + ", " + String.join("; ", losses)
                        + (departure.isPreparing()
                                ? ". The other servers are still copying files from that member: repeat the command"
                                        + " later"
                                : ". See lockstep status")));
    }

    private Duration giveUp(IOException refusal) throws IOException {
        releaseTurn();
        throw refusal;
    }

    private void releaseTurn() {
        // The result is ignored. If this proposal is lost, the next removal is merely delayed until a timeout (see
        // RemovalQueue).
        var _ = consensus.propose(context.catalog()
                .encode(new Command.StepRemoval(seen.orElseThrow().logIndex(), own.at(VoterRemoval.Stage.GIVEN_UP))));
    }

    // --- transferring the vote ---

    /// Promotes the heir first, so that the cluster tolerates one failure throughout the transfer. If the run is
    /// interrupted after this step, the cluster has one more voter until the transfer is repeated.
    private Duration promoteHeir() throws IOException {
        Member heir = order.heir().orElseThrow();
        MemberList members = consensus.members();
        if (MemberList.has(members.voters(), heir.store())) {
            return then(this::beginSurvey);
        }
        if (!MemberList.has(members.writers(), heir.store())) {
            return giveUp(keepsVote(heir.node() + " is not a reader whose changes are replicated"));
        }
        long beganNanos = context.clock().getAsLong();
        return retried(
                () -> consensus.change(new MemberChange(heir, MemberChange.Standing.VOTER)),
                () -> !MemberList.has(consensus.members().writers(), heir.store()),
                _ -> then(() -> awaitHeir(heir, beganNanos)));
    }

    /// Waits until this node's own member list shows the promotion, because the survey uses that list.
    private Duration awaitHeir(Member heir, long beganNanos) throws IOException {
        if (MemberList.has(consensus.members().voters(), heir.store())) {
            return then(this::beginSurvey);
        }
        return hasPassed(beganNanos, CALL_TIMEOUT)
                ? giveUp(keepsVote(heir.node() + " has not become a voter: repeat the command later"))
                : RETRY;
    }

    /// Makes the voter a reader. Unlike a removal, this is never urgent, so it requires that all copies are made.
    private Duration demote(Departure departure) throws IOException {
        Optional<String> obstacle = departure.shortcoming();
        if (obstacle.isPresent()) {
            return giveUp(keepsVote(obstacle.get()));
        }
        List<StoreId> staying = departure.staying().stream().map(Member::store).toList();
        if (staying.size() < VoterSlots.VOTERS) {
            // The free slot would be given to a reader immediately, possibly to the member itself.
            return giveUp(keepsVote("the cluster would have fewer than " + VoterSlots.VOTERS + " voters"));
        }
        List<Member> leaders = Stream.concat(order.heir().stream(), departure.members().servers().stream())
                .toList();
        return handOver(
                leaders, () -> change(new MemberChange(leaving, MemberChange.Standing.WRITING_READER, staying)));
    }

    private Duration endTransfer() {
        releaseTurn();
        return then(null);
    }

    private IOException keepsVote(String reason) {
        return new IOException(leaving.node() + " keeps its vote, because " + reason);
    }

    // --- changing the member list ---

    private Duration bar(List<StoreId> staying) throws IOException {
        if (order.purpose() == Purpose.RENEWAL_CHECK) {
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
        return record(decided, barred);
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
                call -> then(!isDone(call) ? this::awaitTurn : change.isDemotion() ? this::endTransfer : null));
    }

    private boolean isGone() {
        MemberList now = consensus.members();
        return !MemberList.has(order.heir().isPresent() ? now.voters() : now.all(), leaving.store());
    }

    // --- waiting without blocking ---

    private Duration then(@Nullable Phase phase) {
        next = phase;
        return Duration.ZERO;
    }

    private Duration decide(Command command, Phase applied) {
        return whenApplied(() -> consensus.propose(context.catalog().encode(command)), applied);
    }

    /// Sends a request that returns a log index. Once this node's catalog has applied that index, the run
    /// continues with the phase `applied`.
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
                return context.catalog().appliedIndex() >= call.resultNow() ? then(applied) : POLL_INTERVAL;
            });
        });
    }

    /// Retries a request that fails, for example during an election.
    ///
    /// @param isPointless whether to stop retrying after a failure
    /// @param ended receives the future of the last attempt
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
                // The call has failed, so awaiting it throws its exception.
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
                call.completeExceptionally(
                        new IOException("the request timed out after " + CALL_TIMEOUT.toSeconds() + " s"));
            }
            return call.isDone() ? then(ended) : POLL_INTERVAL;
        });
    }

    private static boolean isDone(CompletableFuture<?> call) {
        return call.state() == Future.State.SUCCESS;
    }

    private boolean hasPassed(long sinceNanos, Duration time) {
        return context.clock().getAsLong() - sinceNanos >= time.toNanos();
    }
}
