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

/// Keeps three voters among the machines of `lockstep up`. These join as readers that write, and ask for a seat
/// whenever one is free. The leader gives out one at a time, so no more than three vote. Thread-safe.
public final class Seats {
    public static final String ASK = "seat.ask";
    public static final int VOTERS = 3;

    private static final Duration ROUND = Duration.ofSeconds(1);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(31);
    private static final Logger log = LoggerFactory.getLogger(Seats.class);

    private final Member self;
    private final Consensus consensus;
    private final PeerCalls calls;
    private final AtomicBoolean isGiving = new AtomicBoolean();

    /// The node that waits for a seat.
    public interface Applicant {
        /// See [Promotion#hasJoined].
        boolean hasJoined();

        /// Called once it votes.
        void seated() throws IOException;
    }

    public Seats(Member self, Consensus consensus, PeerCalls calls) {
        this.self = self;
        this.consensus = consensus;
        this.calls = calls;
    }

    /// A server that is still catching up has its seat already.
    static boolean isAnyFree(MemberList members) {
        return members.voters().size()
                        + members.learners().size()
                        - members.readers().size()
                < VOTERS;
    }

    /// Asks the leader for a seat if one is free.
    ///
    /// @return the pause before the next round; empty once this node votes
    public Optional<Duration> round(Applicant applicant) throws InterruptedException {
        MemberList now = consensus.members();
        try {
            if (now.logIndex() >= 0 && MemberList.has(now.voters(), self.store())) {
                applicant.seated();
                return Optional.empty();
            }
            Optional<Member> leader = now.voters().stream()
                    .filter(one -> one.node().equals(consensus.status().leader()))
                    .findFirst();
            if (leader.isPresent() && isAnyFree(now) && applicant.hasJoined()) {
                var _ = Futures.await(
                        calls.call(PeerCalls.Target.of(leader.get()), ASK, Bytes.EMPTY, CHANGE_TIMEOUT),
                        CHANGE_TIMEOUT);
            }
        } catch (IOException notNow) {
            log.atDebug().addKeyValue("cause", notNow.getMessage()).log("this reader has not become a voter");
        }
        return Optional.of(ROUND);
    }

    /// Answers [#ASK].
    public Bytes answer(StoreId caller) throws IOException {
        try {
            var _ = Futures.await(give(caller), CHANGE_TIMEOUT);
            return Bytes.EMPTY;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", interrupted);
        }
    }

    /// @return completes once the reader votes
    public CompletableFuture<Void> give(StoreId caller) {
        if (!isGiving.compareAndSet(false, true)) {
            return CompletableFuture.failedFuture(new IOException("another reader is taking a seat"));
        }
        MemberList now = consensus.members();
        return now.readers().stream()
                .filter(one -> one.store().equals(caller)
                        && isAnyFree(now)
                        && self.node().equals(consensus.status().leader()))
                .findFirst()
                .map(reader -> consensus.change(new MemberChange(reader, MemberChange.Standing.VOTER)))
                .orElseGet(() -> CompletableFuture.failedFuture(new IOException(self.node() + " has no seat to give")))
                .whenComplete((_, _) -> isGiving.set(false));
    }
}
