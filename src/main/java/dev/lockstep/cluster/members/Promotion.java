package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Adds an admitted node to the member list. The node first becomes a learner, which receives every log entry.
/// Once the cluster's files have been written to its folder, the node becomes a voter, unless the node is a
/// reader. The process resumes after a restart. Only one thread may call [#round].
public final class Promotion {
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(31);
    private static final Duration RETRY = Duration.ofMillis(100);
    /// The maximum number of printed messages that are remembered. Suppressing repeats keeps the output short
    /// when several members refuse the node in turn.
    private static final int LINES_MAX = 64;
    /// The node asks again after its member list has been uncommitted for this many rounds. The leader that sent the
    /// list may have failed, and the next leader sends nothing to a node that is not in its own list.
    private static final int UNCOMMITTED_ROUNDS_MAX = 50;

    private final Member self;
    private final JoinTerms.Duty duty;
    private final Consensus consensus;
    private final PeerCalls calls;
    private final List<Target> known;
    private final Newcomer folder;
    private final Consumer<String> tell;
    private final Set<String> told = new HashSet<>();
    private volatile boolean hasJoined;
    private int uncommittedRounds;

    /// The folder of the node that joins.
    public interface Newcomer {
        /// Returns whether the node has caught up with the log, and has written the files of those commits to
        /// the folder.
        boolean hasPlacedAll();

        /// Called once the cluster's files have been written to the folder, and before the node asks to
        /// become a voter.
        void joined() throws IOException;
    }

    /// @param known the members to contact until this node's log contains a member list
    public Promotion(
            Member self,
            JoinTerms.Duty duty,
            Consensus consensus,
            PeerCalls calls,
            List<Target> known,
            Newcomer folder,
            Consumer<String> tell) {
        this.self = self;
        this.duty = duty;
        this.consensus = consensus;
        this.calls = calls;
        this.known = List.copyOf(known);
        this.folder = folder;
        this.tell = tell;
        this.hasJoined = isIn(consensus.members().voters());
    }

    /// Returns whether this node has finished joining. The result is always true for a voter, and stays true if
    /// the voter becomes a reader. For a learner, the result is false after each start, until the cluster's files
    /// have been written to the folder.
    public boolean hasJoined() {
        return hasJoined || isIn(consensus.members().voters());
    }

    /// Takes the next step towards the node's final role in the member list.
    ///
    /// @return the pause before the next round, or empty once the node has its final role
    public Optional<Duration> round() throws InterruptedException {
        // The index is read first, because a list may be overwritten before the commit index reaches it.
        long commitIndex = consensus.status().commitIndex();
        MemberList now = consensus.members();
        boolean isCommitted = commitIndex >= now.logIndex();
        uncommittedRounds = isCommitted ? 0 : uncommittedRounds % UNCOMMITTED_ROUNDS_MAX + 1;
        if (isIn(now.voters())) {
            hasJoined = true;
            return isCommitted ? Optional.empty() : Optional.of(RETRY);
        }
        // Until the log has a member list, this node sees itself as the only member.
        if (now.logIndex() < 0 || !isIn(now.learners())) {
            ask(duty.isReader() ? JoinAnswers.READ : JoinAnswers.ENTER, this::tellOnce);
        } else if (uncommittedRounds == UNCOMMITTED_ROUNDS_MAX) {
            // Nothing is printed, because a member that restarts while there is no leader also gets here.
            ask(duty.isReader() ? JoinAnswers.READ : JoinAnswers.ENTER, _ -> {});
        } else if (!hasJoined) {
            hasJoined = folder.hasPlacedAll() && joined();
        } else if (duty.isReader() || isIn(now.readers())) {
            return isCommitted ? Optional.empty() : Optional.of(RETRY);
        } else {
            ask(duty == JoinTerms.Duty.WITNESS ? JoinAnswers.WITNESS : JoinAnswers.VOTE, this::tellOnce);
        }
        return Optional.of(RETRY);
    }

    private boolean joined() {
        try {
            folder.joined();
            return true;
        } catch (IOException unwritten) {
            tellOnce("cannot record that this node has finished joining: " + unwritten.getMessage());
            return false;
        }
    }

    private boolean isIn(List<Member> members) {
        return MemberList.has(members, self.store());
    }

    /// Sends the request to one member after the other, until a member accepts it.
    private void ask(String method, Consumer<String> refusals) throws InterruptedException {
        List<Target> asked = new ArrayList<>(known);
        consensus.members().voters().stream()
                .filter(voter -> !voter.node().equals(self.node()))
                .map(Target::of)
                .forEach(asked::addFirst);
        Bytes request = Messages.encode(MemberCodec.encode(self).toBuilder()
                .setReadsFormat(CommandCodec.FORMAT)
                .setWrites(duty == JoinTerms.Duty.WRITING_READER)
                .build());
        for (Target member : asked) {
            try {
                Futures.await(calls.call(member, method, request, CHANGE_TIMEOUT), CHANGE_TIMEOUT);
                return;
            } catch (IOException notNow) {
                refusals.accept("the member at " + member.address() + " has not admitted this node yet: "
                        + notNow.getMessage());
            }
        }
    }

    private void tellOnce(String line) {
        if (told.size() == LINES_MAX) {
            told.clear();
        }
        if (told.add(line)) {
            tell.accept(line);
        }
    }
}
