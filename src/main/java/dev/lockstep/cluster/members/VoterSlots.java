package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the number of voters at three in a cluster that was set up with `lockstep up`. Additional machines join
/// as readers whose changes are replicated. These readers ask for promotion whenever the cluster has fewer than
/// three voters. The leader promotes one reader at a time, so there are never more than three voters,
/// except while a vote is being transferred (see [Handover]). Thread-safe.
public final class VoterSlots {
    public static final String ASK = "seat.ask";
    public static final int VOTERS = 3;

    private static final Duration ROUND = Duration.ofSeconds(1);
    private static final Duration VOTER_ROUND = Duration.ofSeconds(10);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(31);
    private static final Logger log = LoggerFactory.getLogger(VoterSlots.class);

    private final Member self;
    private final Consensus consensus;
    private final PeerCalls calls;
    private final AtomicBoolean isGiving = new AtomicBoolean();

    /// A node that has a copy of the folder and may change it, as a voter or as a reader.
    public interface Applicant {
        /// Returns whether the node wants to fill a free slot. That requires that it has finished joining, see
        /// [Promotion#hasJoined].
        boolean isEligible();

        /// Called repeatedly with the role that the member list gives the node, so that the node can store it.
        void hasRole(JoinTerms.Duty duty) throws IOException;
    }

    public VoterSlots(Member self, Consensus consensus, PeerCalls calls) {
        this.self = self;
        this.consensus = consensus;
        this.calls = calls;
    }

    /// Returns whether there are fewer than three voters. A server that is still catching up already counts as a
    /// voter.
    static boolean isAnyFree(MemberList members) {
        return members.voters().size()
                        + members.learners().size()
                        - members.readers().size()
                < VOTERS;
    }

    /// Asks the leader to promote this node if there are fewer than three voters.
    ///
    /// @return the pause before the next round. The rounds never end, because a voter may transfer its vote.
    public Optional<Duration> round(Applicant applicant) throws InterruptedException {
        MemberList now = consensus.members();
        try {
            if (now.logIndex() >= 0 && MemberList.has(now.voters(), self.store())) {
                applicant.hasRole(JoinTerms.Duty.SERVER);
                return Optional.of(VOTER_ROUND);
            }
            if (MemberList.has(now.writers(), self.store())) {
                applicant.hasRole(JoinTerms.Duty.WRITING_READER);
            }
            Optional<Member> leader = now.voters().stream()
                    .filter(one -> one.node().equals(consensus.status().leader()))
                    .findFirst();
            if (leader.isPresent() && isAnyFree(now) && applicant.isEligible()) {
                var _ = Futures.await(
                        calls.call(PeerCalls.Target.of(leader.get()), ASK, Bytes.EMPTY, CHANGE_TIMEOUT),
                        CHANGE_TIMEOUT);
            }
        } catch (IOException notNow) {
            log.atDebug().addKeyValue("cause", notNow.getMessage()).log("this reader has not become a voter");
        }
        return Optional.of(ROUND);
    }

    /// Answers a reader's [#ASK] request by promoting the reader to a voter.
    public Bytes answer(StoreId caller) throws IOException, InterruptedException {
        var _ = Futures.await(give(caller), CHANGE_TIMEOUT);
        return Bytes.EMPTY;
    }

    /// Promotes the calling reader if this node is the leader and there are fewer than three voters.
    ///
    /// @return a future that completes once the reader is a voter
    public CompletableFuture<Void> give(StoreId caller) {
        if (!isGiving.compareAndSet(false, true)) {
            return CompletableFuture.failedFuture(new IOException("another reader is being promoted to a voter"));
        }
        MemberList now = consensus.members();
        return now.readers().stream()
                .filter(one -> one.store().equals(caller)
                        && isAnyFree(now)
                        && self.node().equals(consensus.status().leader()))
                .findFirst()
                .map(reader -> consensus.change(new MemberChange(reader, MemberChange.Standing.VOTER)))
                .orElseGet(() -> CompletableFuture.failedFuture(
                        new IOException(self.node() + " cannot promote this reader to a voter now")))
                .whenComplete((_, _) -> isGiving.set(false));
    }
}
