package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/// Owns the members of a run, and changes them one at a time, as an administrator would: it adds, promotes,
/// demotes and removes members. The number of voters stays within one of the number of founders.
///
/// One thread calls [#changeOne], and any thread may call the other methods.
final class MemberChurn {
    private static final Polling RETRIES = Polling.every(Duration.ofMillis(100));
    private static final Duration ANSWER_MAX = Duration.ofSeconds(5);

    private final Surroundings around;
    private final Random random;
    private final int size;
    private final List<EngineNode> nodes = new CopyOnWriteArrayList<>();
    private volatile Roles roles;
    private int lastNumber;

    /// The member list that the cluster must have.
    private record Roles(Set<NodeId> voters, Set<NodeId> learners) {
        private static Roles of(MemberList list) {
            return new Roles(names(list.voters()), names(list.learners()));
        }

        private static Set<NodeId> names(List<Member> members) {
            return members.stream().map(Member::node).collect(Collectors.toSet());
        }

        private Roles after(NodeId node, Standing standing) {
            Roles after = new Roles(new HashSet<>(voters), new HashSet<>(learners));
            after.voters.remove(node);
            after.learners.remove(node);
            if (standing != Standing.GONE) {
                (standing == Standing.VOTER ? after.voters : after.learners).add(node);
            }
            return after;
        }
    }

    MemberChurn(int size, long seed, Surroundings around) throws IOException {
        this.around = around;
        this.random = new Random(seed);
        this.size = size;
        this.lastNumber = size;
        List<Member> founders = RatisCluster.members(size, List.of());
        founders.forEach(founder -> nodes.add(new EngineNode(founder, founders, around)));
        this.roles = new Roles(Roles.names(founders), Set.of());
        around.oracle().setPossibleVoters(List.of(roles.voters()));
    }

    /// Returns the members, including one that is joining or leaving.
    List<EngineNode> nodes() {
        return List.copyOf(nodes);
    }

    boolean isExpected(MemberList list) {
        return Roles.of(list).equals(roles);
    }

    /// Requests one change until it has taken effect.
    ///
    /// @param isAbandoned ends the attempts
    void changeOne(BooleanSupplier isAbandoned) throws IOException, InterruptedException {
        MemberChange change = choose();
        EngineNode node = nodes.stream()
                .filter(one -> one.member().equals(change.member()))
                .findFirst()
                .orElseThrow();
        Roles after = roles.after(node.id(), change.standing());
        around.oracle().record(node.id() + " is to become " + change.standing());
        around.oracle().setPossibleVoters(List.of(roles.voters(), after.voters()));
        if (change.standing() == Standing.GONE) {
            node.beginsToLeave();
        }
        RETRIES.until(() -> isAbandoned.getAsBoolean() || attempt(change, after));
        if (isAbandoned.getAsBoolean()) {
            return;
        }
        roles = after;
        around.oracle().setPossibleVoters(List.of(after.voters()));
        around.oracle().record(node.id() + " is " + change.standing());
        around.tally().count(Tally.Event.CHANGES_OF_MEMBERS);
        if (change.standing() == Standing.GONE) {
            node.retire();
            nodes.remove(node);
        }
    }

    private MemberChange choose() throws IOException {
        List<MemberChange> choices = new ArrayList<>();
        for (EngineNode node : nodes) {
            boolean isVoter = roles.voters().contains(node.id());
            if (isVoter && roles.voters().size() >= size) {
                choices.add(new MemberChange(node.member(), Standing.GONE));
                choices.add(new MemberChange(
                        node.member(),
                        Standing.WRITING_READER,
                        List.of(otherVoter(node).store())));
            } else if (!isVoter && roles.voters().size() <= size) {
                choices.addAll(Collections.nCopies(2 * size, new MemberChange(node.member(), Standing.VOTER)));
                choices.add(new MemberChange(node.member(), Standing.GONE));
            }
        }
        if (!choices.isEmpty() && (nodes.size() > size || random.nextBoolean())) {
            return choices.get(random.nextInt(choices.size()));
        }
        EngineNode newcomer = new EngineNode(RatisCluster.newcomer(++lastNumber), List.of(), around);
        newcomer.start();
        nodes.add(newcomer);
        return new MemberChange(newcomer.member(), Standing.LEARNER);
    }

    private Member otherVoter(EngineNode node) {
        return nodes.stream()
                .filter(other -> !other.equals(node) && roles.voters().contains(other.id()))
                .findFirst()
                .orElseThrow()
                .member();
    }

    /// The request is made on the leader itself, so that the network cannot deliver it after a later change.
    private boolean attempt(MemberChange change, Roles after) throws InterruptedException {
        for (EngineNode node : nodes) {
            if (!node.isLeader()) {
                continue;
            }
            if (change.isDemotion() && node.member().equals(change.member())) {
                var _ = answer(
                        node, log -> log.transferLeadership(otherVoter(node)).thenApply(_ -> true));
            } else {
                var _ = answer(node, log -> log.change(change).thenApply(_ -> true));
            }
            Optional<Long> committed = answer(node, RatisConsensus::readIndex);
            Optional<MemberList> list = node.call(RatisConsensus::members);
            if (committed.isPresent()
                    && list.isPresent()
                    && list.get().logIndex() <= committed.get()
                    && Roles.of(list.get()).equals(after)) {
                return true;
            }
        }
        return false;
    }

    private static <T> Optional<T> answer(EngineNode node, EngineNode.Call<CompletableFuture<T>> call)
            throws InterruptedException {
        Optional<CompletableFuture<T>> answer = node.call(call);
        return answer.isEmpty() ? Optional.empty() : Futures.tryAwait(answer.get(), ANSWER_MAX);
    }
}
