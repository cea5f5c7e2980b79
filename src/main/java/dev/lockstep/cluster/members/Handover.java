package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberList;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Prepares the cluster for losing the machine of a voter, which remains a member in the meantime. The methods
/// block, and are safe to retry. Thread-safe.
public final class Handover {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration COPYING_PATIENCE = Duration.ofSeconds(20);
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);

    private final Members members;
    private final Consensus consensus;
    private final Catalog catalog;
    private final PeerQuestions questions;
    private final Departure.Survey survey;

    Handover(Members members, Consensus consensus, Catalog catalog, PeerQuestions questions, Departure.Survey survey) {
        this.members = members;
        this.consensus = consensus;
        this.catalog = catalog;
        this.questions = questions;
        this.survey = survey;
    }

    /// Makes a reader a voter, waits until the remaining servers have the voter's file contents, and then makes
    /// the voter a reader (see [RemovalRun]).
    ///
    /// @return false if the vote had already been transferred
    /// @throws IOException if the vote cannot be transferred now
    public boolean transferVote(NodeId from, NodeId to) throws IOException, InterruptedException {
        members.catchUp();
        Member voter = members.required(from);
        Member heir = members.required(to);
        if (members.isReader(from) && MemberList.has(members.list(), heir.store())) {
            return false;
        }
        if (from.equals(to) || !MemberList.has(members.servers(), voter.store())) {
            throw new IOException("name a server that votes, and then the reader that takes over its vote; see"
                    + " `lockstep members`");
        }
        requireRunning(from);
        if (members.isReader(to) && !questions.isSelf(to) && report(to).hasCatchingUp()) {
            throw new IOException(to + " is still fetching the files of the folder: repeat the command later");
        }
        var _ = members.remove(RemovalRun.Order.transfer(voter, heir), survey);
        return true;
    }

    /// A voter has to learn of its demotion immediately. If it returned later and stood for election, Ratis
    /// would tell it to shut down.
    private void requireRunning(NodeId voter) throws IOException {
        if (survey.answering(List.of(voter)).isEmpty()) {
            throw new IOException(voter + " does not answer: start it, or run: lockstep members remove " + voter);
        }
    }

    private Wire.NodeReport report(NodeId member) throws IOException, InterruptedException {
        try {
            return questions.report(member, ANSWER_TIMEOUT);
        } catch (IOException silent) {
            throw new IOException(member + " does not answer: start it, or choose another reader", silent);
        }
    }

    /// Makes the other servers copy the file contents of a voter, and returns once the cluster would lose neither
    /// its quorum nor any file version if that voter failed.
    ///
    /// @throws IOException if the cluster still needs the voter
    public void prepareLoss(NodeId node) throws IOException, InterruptedException {
        members.catchUp();
        Member voter = members.required(node);
        if (!MemberList.has(members.list(), voter.store())) {
            return;
        }
        long logIndex = catalog.appliedIndex();
        Departure departure = Polling.every(ASK_AGAIN)
                .atMost(COPYING_PATIENCE)
                .poll(() -> Departure.survey(consensus.members(), voter, logIndex, survey), one -> !one.isPreparing());
        long answering = departure.staying().stream()
                .filter(one -> departure.answering().contains(one.node()))
                .count();
        Optional<String> reason = answering > departure.members().voters().size() / 2
                ? departure.shortcoming()
                : Optional.of("the other voters that answer are not a majority");
        if (reason.isPresent()) {
            throw new IOException("the cluster still needs " + node + ", because " + reason.get());
        }
    }
}
