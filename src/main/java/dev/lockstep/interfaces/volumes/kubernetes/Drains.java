package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets machines leave without losing the quorum or a file version. Runs on the leader, on a single thread.
///
/// The machine of each voter has a guard (see [DrainGuards]), so a drain waits until this class removes the guard.
/// When such a machine is cordoned or marked for deletion, the guard is removed in one of two ways:
///
/// 1. If a reader runs on a machine that stays, the vote is transferred to that reader.
/// 2. Otherwise the machine keeps its vote, as is right for a reboot. It is *released* once the other voters have
///    copied its files. Only one machine is released at a time, and only while all other voters answer.
final class Drains {
    private static final Logger log = LoggerFactory.getLogger(Drains.class);

    private final KubernetesApi api;
    private final PodNode node;
    private final DrainGuards guards;
    private final ObjectEvents events;
    /// The voter whose machine may be drained. A new leader does not know it, and therefore guards that machine
    /// again until it has repeated the checks.
    private Optional<String> released = Optional.empty();

    Drains(KubernetesApi api, PodNode node, InstantSource clock) {
        this.api = api;
        this.node = node;
        this.guards = new DrainGuards(api);
        this.events = new ObjectEvents(api, clock);
    }

    /// Must be called while this node is not the leader, because the leader may release another machine.
    void forget() {
        released = Optional.empty();
    }

    void round() throws IOException, InterruptedException {
        List<PodNode.Colleague> members = node.colleagues();
        List<String> voters = names(members, PodNode.Colleague::votes);
        SortedMap<String, KubernetesMachine> machines = machines(voters);
        List<String> leaving = machines.keySet().stream()
                .filter(name -> Objects.requireNonNull(machines.get(name)).isLeaving())
                .toList();
        PodNode.Health health = leaving.isEmpty() ? new PodNode.Health(Set.of(), Set.of()) : node.health();
        Set<String> answering = health.answering();
        released = released.filter(name -> leaving.contains(name) && mayRelease(name, voters, answering));
        Set<String> guarded = new TreeSet<>(machines.keySet());
        released.ifPresent(guarded::remove);
        if (leaving.isEmpty()) {
            guards.keepOn(guarded);
            return;
        }
        // A voter that is down cannot transfer its vote. It goes first, because no other voter can be spared.
        Optional<String> down =
                voters.stream().filter(name -> !answering.contains(name)).findFirst();
        String next = down.filter(leaving::contains).or(() -> released).orElse(leaving.getFirst());
        Optional<String> heir = down.isPresent() ? Optional.empty() : heir(members, voters, leaving, health.fit());
        heir.filter(name -> !voters.contains(name)).ifPresent(guarded::add);
        try {
            guards.keepOn(guarded);
        } finally {
            // The vote moves even if the guards cannot be created, for example because of an admission policy.
            Optional<String> obstacle =
                    heir.isPresent() ? transfer(next, heir.get()) : release(next, voters, answering);
            if (obstacle.isPresent()) {
                log.atDebug()
                        .addKeyValue("node", next)
                        .addKeyValue("cause", obstacle.get())
                        .log("a drain waits");
                events.warn(Objects.requireNonNull(machines.get(next)).reference(), "DrainWaits", obstacle.get());
            }
        }
    }

    private static List<String> names(List<PodNode.Colleague> members, Predicate<PodNode.Colleague> which) {
        return members.stream()
                .filter(which)
                .map(PodNode.Colleague::name)
                .sorted()
                .toList();
    }

    /// Returns the Node objects of those members that have one.
    private SortedMap<String, KubernetesMachine> machines(List<String> members)
            throws IOException, InterruptedException {
        SortedMap<String, KubernetesMachine> machines = new TreeMap<>();
        for (String name : members) {
            KubernetesMachine.find(api, name).ifPresent(machine -> machines.put(name, machine));
        }
        return machines;
    }

    /// Chooses the member that takes over a vote. After an interrupted transfer there is one voter too many, and
    /// no further reader is promoted.
    private Optional<String> heir(
            List<PodNode.Colleague> members, List<String> voters, List<String> leaving, Set<String> fit)
            throws IOException, InterruptedException {
        if (voters.size() > RolloutGate.VOTERS) {
            return voters.stream().filter(name -> !leaving.contains(name)).findFirst();
        }
        return machines(names(members, one -> one.isReader() && fit.contains(one.name()))).entrySet().stream()
                .filter(reader -> !reader.getValue().isLeaving())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /// @return why the voter's machine has to wait; empty if the vote was transferred
    private Optional<String> transfer(String voter, String heir) throws InterruptedException {
        try {
            node.transferVote(voter, heir);
        } catch (IOException notYet) {
            return Optional.of(String.valueOf(notYet.getMessage()));
        }
        log.atInfo()
                .addKeyValue("from", voter)
                .addKeyValue("to", heir)
                .log("transferred the vote of a machine that is being drained");
        return Optional.empty();
    }

    /// @return why the voter's machine has to wait; empty if it is released
    private Optional<String> release(String voter, List<String> voters, Set<String> answering)
            throws InterruptedException {
        if (released.isPresent()) {
            return Optional.empty();
        }
        if (!mayRelease(voter, voters, answering)) {
            return Optional.of("Lockstep needs " + voter + " until " + RolloutGate.VOTERS + " machines vote and the"
                    + " other voters answer. Add a machine, or see `lockstep status`");
        }
        try {
            node.prepareLoss(voter);
        } catch (IOException notYet) {
            return Optional.of(String.valueOf(notYet.getMessage()));
        }
        released = Optional.of(voter);
        log.atInfo().addKeyValue("node", voter).log("the other voters can do without a machine that is being drained");
        return Optional.empty();
    }

    private static boolean mayRelease(String voter, List<String> voters, Set<String> answering) {
        return voters.size() >= RolloutGate.VOTERS
                && voters.stream().allMatch(other -> other.equals(voter) || answering.contains(other));
    }
}
