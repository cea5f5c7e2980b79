package dev.lockstep.cluster.members.survey;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.link.LeaderChoice;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures the round-trip time to each member once a minute. Moves the leadership to a server that has a low
/// latency to a majority of the voters, or to the server that an administrator has chosen. For this purpose the
/// members exchange a greeting message. The greeting also reveals whether a member supports compressed calls.
/// Thread-safe, but only one thread may call [#round].
public final class LinkSurvey {
    public static final String PREFIX = "line.";

    private static final Duration ROUND = Duration.ofSeconds(1);
    private static final int LEADER_EVERY_ROUNDS = 5;
    private static final int MEASURE_EVERY_ROUNDS = 60;
    private static final Duration SILENCE_MAX = Duration.ofSeconds(3);
    private static final Logger log = LoggerFactory.getLogger(LinkSurvey.class);

    private final NodeId self;
    private final Members members;
    private final Consensus consensus;
    private final PeerQuestions questions;
    private final NetworkLinks links;
    private final PreferredLeader wanted;
    private final LeaderChoice choice = new LeaderChoice();
    private final Map<StoreId, Visits> visits = new HashMap<>();
    /// For each member, the time that the member needs to get answers from a majority of the voters. The map
    /// contains only members that answered the last periodic call.
    private final Map<NodeId, Duration> reaches = new ConcurrentHashMap<>();
    private final Set<NodeId> unreachable = ConcurrentHashMap.newKeySet();
    private long rounds;
    private long committedBefore;

    /// The schedule for measuring the link to one member.
    private static final class Visits {
        private volatile long dueRound;
        private int pauseRounds = 1;
    }

    public LinkSurvey(
            NodeId self, Members members, Consensus consensus, PeerQuestions questions, NetworkLinks links, Path state)
            throws IOException {
        this.self = self;
        this.members = members;
        this.consensus = consensus;
        this.questions = questions;
        this.links = links;
        this.wanted = new PreferredLeader(new DurableFiles(), state);
    }

    /// Starts the measurements that are due, and periodically checks the choice of the leader. Does not wait for
    /// any peer.
    public Optional<Duration> round() {
        List<Member> others = others();
        visits.keySet().retainAll(others.stream().map(Member::store).toList());
        long round = ++rounds;
        for (Member member : others) {
            Visits next = visits.computeIfAbsent(member.store(), _ -> new Visits());
            if (next.dueRound <= round) {
                next.dueRound = Long.MAX_VALUE;
                Thread.ofPlatform().daemon().name("line-" + member.node()).start(() -> {
                    boolean isNew = links.to(member.node()).roundTrip().isEmpty();
                    next.pauseRounds = visit(member)
                            ? MEASURE_EVERY_ROUNDS
                            : isNew ? 2 : Math.min(2 * next.pauseRounds, MEASURE_EVERY_ROUNDS);
                    next.dueRound = round + next.pauseRounds;
                });
            }
        }
        if (round % LEADER_EVERY_ROUNDS == 0) {
            ConsensusStatus status = consensus.status();
            if (self.equals(status.leader())) {
                placeLeader(status);
                others.forEach(member -> {
                    var _ = greet(member.node());
                });
            }
        }
        return Optional.of(ROUND);
    }

    private List<Member> others() {
        return members.all().stream().filter(one -> !one.node().equals(self)).toList();
    }

    /// Measures the round-trip time to a member and exchanges the periodic status message (the *greeting*) with
    /// that member.
    ///
    /// @return whether the member answered
    private boolean visit(Member member) {
        try {
            RoundTrips.measure(member.address(), links.to(member.node()));
        } catch (IOException away) {
            unreachable.add(member.node());
            return false;
        }
        unreachable.remove(member.node());
        return greet(member.node()).join();
    }

    /// @return a future that completes with true if the member answered this periodic call
    private CompletableFuture<Boolean> greet(NodeId member) {
        return questions
                .carry(member, PeerCalls.GREETING, greeting(), SILENCE_MAX)
                .handle((answer, _) -> {
                    long reachNanos = answer == null ? 0 : take(answer).getReachNanos();
                    reaches.compute(member, (_, _) -> reachNanos == 0 ? null : Duration.ofNanos(reachNanos - 1));
                    return answer != null;
                });
    }

    private Bytes greeting() {
        return Messages.encode(Wire.Greeting.newBuilder()
                .setReachNanos(reach().map(time -> time.toNanos() + 1).orElse(0L))
                .setWish(wanted.wish())
                .build());
    }

    private Wire.Greeting take(Bytes received) {
        Wire.Greeting greeting = Messages.decode(Wire.Greeting.parser(), received);
        try {
            wanted.take(greeting.getWish());
        } catch (IOException full) {
            // The failure is harmless. The peers report the administrator's chosen leader in every periodic
            // call, so storing it is soon retried.
            log.atDebug()
                    .addKeyValue("cause", full.toString())
                    .log("could not save which node is pinned as the leader");
        }
        return greeting;
    }

    private Optional<Duration> reach() {
        List<Member> voters = members.list();
        return LeaderChoice.reach(
                voters.size(),
                voters.stream()
                        .map(Member::node)
                        .filter(one -> !one.equals(self) && !unreachable.contains(one))
                        .flatMap(one -> links.to(one).roundTrip().stream())
                        .toList());
    }

    private void placeLeader(ConsensusStatus status) {
        NavigableMap<NodeId, Duration> fit = new TreeMap<>();
        for (ConsensusStatus.Peer peer : status.peers()) {
            Duration reach = reaches.get(peer.node());
            if (reach != null && peer.matchIndex() >= committedBefore) {
                fit.put(peer.node(), reach);
            }
        }
        members.witness().ifPresent(fit::remove);
        reach().ifPresent(own -> fit.put(self, own));
        committedBefore = status.commitIndex();
        Optional<NodeId> next = choice.next(self, fit, wanted.in(status.term()));
        for (Member voter : members.list()) {
            if (next.equals(Optional.of(voter.node()))) {
                log.atInfo()
                        .addKeyValue("node", voter.node())
                        .log("transferring leadership to a server that is pinned as the leader or has lower latency");
                // If the transfer fails, a later round retries it.
                var _ = consensus.transferLeadership(voter);
            }
        }
    }

    /// Makes a server the leader until the next election. If `isPinned` is true, the server also regains the
    /// leadership whenever that server is available.
    public void chooseLeader(NodeId leader, boolean isPinned) throws IOException, InterruptedException {
        long termBefore = consensus.status().term();
        boolean isChange = !leader.equals(consensus.status().leader());
        members.transferLeadership(leader);
        // A leadership transfer starts a new Raft term, but this node may not have seen that term yet.
        long term = Math.max(termBefore + (isChange ? 1 : 0), consensus.status().term());
        announce(Optional.of(leader), isPinned ? 0 : term);
    }

    /// Cancels the administrator's choice of a leader, so that the cluster chooses the leader automatically.
    public void unpinLeader() throws IOException {
        announce(Optional.empty(), 0);
    }

    private void announce(Optional<NodeId> leader, long lastTerm) throws IOException {
        wanted.choose(leader, lastTerm, System.currentTimeMillis());
        others().forEach(member -> {
            var _ = greet(member.node());
        });
    }

    /// Measures the links to the other voters immediately, one after the other. Each high-latency link takes
    /// several seconds.
    public List<LinkMeasurement> measureLinks() throws InterruptedException {
        List<LinkMeasurement> trials = new ArrayList<>();
        for (Member voter : members.list()) {
            if (!voter.node().equals(self)) {
                trials.add(LinkMeasurement.of(voter, links.to(voter.node()), questions));
            }
        }
        return trials;
    }

    public Bytes serve(String method, Bytes request) throws IOException {
        if (method.equals(PeerCalls.GREETING)) {
            Wire.Greeting _ = take(request);
            return greeting();
        }
        if (method.equals(LinkMeasurement.PROBE)) {
            return LinkMeasurement.answer(request);
        }
        throw CodedException.unknownCall(method);
    }
}
