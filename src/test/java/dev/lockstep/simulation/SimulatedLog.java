package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.Commit;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.ReplicatedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Simulates the Raft log behind the [Consensus] interface for any number of nodes, without a network, a disk or
/// threads.
///
/// The committed entries are stored in a single list. Message delays, stopped nodes and network partitions
/// determine when each node receives an entry. A node's log and snapshots survive its restarts, as on a disk that
/// never loses a write. All work runs in tasks of the [VirtualTime], on one thread.
public final class SimulatedLog {
    private static final Duration ELECTION_TAKES = Duration.ofMillis(500);
    private static final int NOWHERE = -1;

    final VirtualTime time;
    private final RandomGenerator random;
    private final Path directory;
    private final Limits limits;
    private Weather weather = Weather.FAIR;

    private final List<Entry> entries = new ArrayList<>();
    /// The member lists, keyed by the log index at which each list takes effect.
    private final NavigableMap<Long, MemberList> configurations = new TreeMap<>();
    private final Map<StoreId, Disk> disks = new HashMap<>();
    private final Map<StoreId, SimulatedNode> running = new LinkedHashMap<>();
    private final Map<StoreId, Integer> sides = new HashMap<>();
    private @Nullable SimulatedNode leader;
    private @Nullable Member successor;
    private @Nullable Member newcomer;
    private long term;
    private boolean isElecting;

    /// The delays and failure rates of the simulated network.
    ///
    /// @param delayMin the minimum delay of a message
    /// @param delayMax the maximum delay of a message
    /// @param patience the timeout after which an unanswered request fails
    /// @param lostProposals the fraction of proposals that never arrive
    /// @param lateProposals the fraction of proposals that arrive after their timeout
    /// @param lostAnswers the fraction of proposals that are committed, but whose response is lost
    public record Weather(
            Duration delayMin,
            Duration delayMax,
            Duration patience,
            double lostProposals,
            double lateProposals,
            double lostAnswers) {
        public static final Weather FAIR =
                new Weather(Duration.ofMillis(1), Duration.ofMillis(20), Duration.ofSeconds(3), 0, 0, 0);
        public static final Weather FOUL =
                new Weather(Duration.ofMillis(1), Duration.ofMillis(400), Duration.ofSeconds(1), 0.1, 0.1, 0.1);
    }

    /// Determines when the log is compacted.
    ///
    /// @param snapshotTriggerEntries the number of entries after which a node takes a snapshot
    /// @param preservedEntries the number of entries before the snapshot that the node keeps
    public record Limits(long snapshotTriggerEntries, long preservedEntries) {
        public static final Limits NEVER = new Limits(Long.MAX_VALUE, 0);
    }

    private record Entry(long term, @Nullable Bytes command) {}

    record Snapshot(Path file, long logIndex) {}

    /// The part of the log that one node has stored. It persists while the node is stopped.
    static final class Disk {
        long knownIndex;
        long cutUpTo;

        @Nullable
        Snapshot snapshot;
    }

    enum Fate {
        ARRIVES,
        LOST,
        LATE,
        UNANSWERED
    }

    /// @param founders the initial members of the cluster
    /// @param directory the directory in which snapshots are stored
    public SimulatedLog(
            List<Member> founders, Limits limits, VirtualTime time, RandomGenerator random, Path directory) {
        this.time = time;
        this.random = random;
        this.limits = limits;
        this.directory = directory;
        configurations.put(0L, new MemberList(0, founders, List.of()));
    }

    /// Makes one of the initial members a witness. Call this before any node starts.
    void foundWithWitness(Member witness) {
        configurations.put(0L, new MemberList(0, membersAt(0), List.of(), Optional.of(witness), List.of(), List.of()));
    }

    // --- methods that tests use to control the cluster ---

    public void setWeather(Weather now) {
        weather = now;
    }

    /// Starts a node with the log that the member had when it last stopped. A new member starts with an empty
    /// log.
    ///
    /// @throws IOException if `state` cannot install the node's own snapshot
    public Consensus start(Member member, ReplicatedState state) throws IOException {
        if (running.containsKey(member.store())) {
            throw new IllegalStateException(member + " is running");
        }
        Disk disk = disks.computeIfAbsent(member.store(), _ -> new Disk());
        SimulatedNode node = new SimulatedNode(this, member, state, disk);
        Snapshot own = disk.snapshot;
        if (own != null) {
            if (own.logIndex() > state.appliedIndex()) {
                state.install(own.file(), own.logIndex());
            }
            node.handedIndex = own.logIndex();
        }
        running.put(member.store(), node);
        sides.putIfAbsent(member.store(), 0);
        worldChanged();
        return node;
    }

    /// Stops a node as if it had been killed. Messages in flight to or from the node are lost.
    public void stop(Member member) {
        SimulatedNode node = running.remove(member.store());
        if (node != null) {
            node.isRunning = false;
            worldChanged();
        }
    }

    /// Takes a snapshot of a node's log, and returns an action that restores the snapshot. Run that action only
    /// while the node is stopped.
    Runnable image(Member member) {
        Disk disk = disks.computeIfAbsent(member.store(), _ -> new Disk());
        long knownIndex = disk.knownIndex;
        long cutUpTo = disk.cutUpTo;
        Snapshot snapshot = disk.snapshot;
        return () -> {
            disk.knownIndex = knownIndex;
            disk.cutUpTo = cutUpTo;
            disk.snapshot = snapshot;
        };
    }

    /// Transfers the log of a stopped node from its old member identity to its new identity, after a key renewal.
    void renew(Member old, Member next) {
        disks.put(next.store(), Objects.requireNonNull(disks.remove(old.store())));
    }

    /// Partitions the network, so that only members of the same group can communicate. A member that is not in
    /// any group is isolated.
    public void split(List<List<Member>> groups) {
        sides.replaceAll((_, _) -> NOWHERE);
        int alone = groups.size();
        for (int i = 0; i < groups.size(); i++) {
            for (Member member : groups.get(i)) {
                sides.put(member.store(), i);
            }
        }
        for (Map.Entry<StoreId, Integer> each : sides.entrySet()) {
            if (each.getValue() == NOWHERE) {
                each.setValue(alone++);
            }
        }
        worldChanged();
    }

    public void heal() {
        sides.replaceAll((_, _) -> 0);
        worldChanged();
    }

    /// Returns whether both members are running and can reach each other.
    public boolean isTogether(Member one, Member other) {
        SimulatedNode first = running.get(one.store());
        SimulatedNode second = running.get(other.store());
        return first != null && second != null && isTogether(first, second);
    }

    /// Makes the current leader step down in favour of the given member.
    public void handOver(Member to) {
        handOver(to, new CompletableFuture<>());
    }

    /// Returns the command at the log index, or null if that entry is not a command.
    public @Nullable Bytes command(long logIndex) {
        return entries.get((int) logIndex - 1).command();
    }

    /// Returns the number of log entries, including the entries that are not commands.
    public long size() {
        return entries.size();
    }

    /// Returns all commands that have been committed.
    public List<Commit> commits() {
        List<Commit> commits = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (entry.command() != null) {
                commits.add(new Commit(i + 1, entry.term(), entry.command()));
            }
        }
        return commits;
    }

    /// Returns the first log index that the member still stores, which is 1 if its log was never compacted.
    public long firstKeptIndex(Member member) {
        Disk disk = disks.get(member.store());
        return disk == null ? 1 : disk.cutUpTo + 1;
    }

    public Optional<Member> leader() {
        return Optional.ofNullable(leader).map(SimulatedNode::self);
    }

    // --- methods that the simulated nodes call ---

    List<Member> membersAt(long logIndex) {
        return listAt(logIndex).voters();
    }

    MemberList listAt(long logIndex) {
        return Objects.requireNonNull(configurations.floorEntry(logIndex)).getValue();
    }

    boolean isFounder(Member member) {
        return membersAt(0).contains(member);
    }

    long term() {
        return term;
    }

    long lastIndex() {
        return entries.size();
    }

    boolean hears(SimulatedNode node) {
        return leader != null && node.isRunning && isTogether(node, leader);
    }

    boolean isLeader(SimulatedNode node) {
        return node == leader;
    }

    Duration delay() {
        return Duration.ofNanos(
                random.nextLong(weather.delayMin().toNanos(), weather.delayMax().toNanos() + 1));
    }

    Duration patience() {
        return weather.patience();
    }

    Fate fateOfProposal() {
        double drawn = random.nextDouble();
        if (drawn < weather.lostProposals()) {
            return Fate.LOST;
        }
        if (drawn < weather.lostProposals() + weather.lateProposals()) {
            return Fate.LATE;
        }
        boolean isUnanswered = drawn < weather.lostProposals() + weather.lateProposals() + weather.lostAnswers();
        return isUnanswered ? Fate.UNANSWERED : Fate.ARRIVES;
    }

    /// Commits an entry, and applies it on the leader immediately.
    ///
    /// @param command the command, or null for an entry that only advances the log index
    /// @return the log index of the new entry
    long append(@Nullable Bytes command) {
        entries.add(new Entry(term, command));
        long logIndex = entries.size();
        if (leader != null) {
            catchUp(leader, logIndex);
        }
        for (SimulatedNode node : List.copyOf(running.values())) {
            if (node != leader) {
                time.after(delay(), () -> catchUp(node, logIndex));
            }
        }
        return logIndex;
    }

    void change(MemberChange change, CompletableFuture<Void> done) {
        Member member = change.member();
        if ((change.standing() == Standing.LEARNER || change.standing().isReader())
                && !change.isDemotion()
                && currentMembers().contains(member)) {
            done.complete(null);
            return;
        }
        if (newcomer != null) {
            done.completeExceptionally(new IOException("one change of members at a time"));
            return;
        }
        Member joining = votes(change) ? member : null;
        newcomer = joining;
        var _ = done.whenComplete((_, _) -> newcomer = joining == null ? newcomer : null);
        admitWhenCaughtUp(change, joining, done);
    }

    private static boolean votes(MemberChange change) {
        return change.standing() == Standing.VOTER || change.standing() == Standing.WITNESS;
    }

    private MemberList after(MemberChange change) {
        MemberList now = listAt(lastIndex());
        Member member = change.member();
        boolean isReader = change.standing().isReader();
        return new MemberList(
                lastIndex() + 1,
                with(now.voters(), member, votes(change)),
                with(now.learners(), member, isReader || change.standing() == Standing.LEARNER),
                change.standing() == Standing.WITNESS
                        ? Optional.of(member)
                        : now.witness().filter(one -> !one.equals(member)),
                with(now.readers(), member, isReader),
                with(now.writers(), member, change.standing() == Standing.WRITING_READER));
    }

    private static List<Member> with(List<Member> members, Member member, boolean isIn) {
        return Stream.concat(
                        members.stream().filter(one -> !one.equals(member)), isIn ? Stream.of(member) : Stream.empty())
                .toList();
    }

    private void admitWhenCaughtUp(MemberChange change, @Nullable Member joining, CompletableFuture<Void> done) {
        if (done.isDone()) {
            return;
        }
        SimulatedNode node = joining == null ? null : running.get(joining.store());
        if (node != null) {
            catchUp(node, lastIndex());
        }
        boolean isCaughtUp = joining == null || (node != null && node.handedIndex >= lastIndex());
        if (leader == null || !isCaughtUp) {
            time.after(Duration.ofMillis(100), () -> admitWhenCaughtUp(change, joining, done));
            return;
        }
        Optional<String> obstacle =
                change.obstacle(currentMembers(), listAt(lastIndex()).servers());
        if (obstacle.isPresent()) {
            done.completeExceptionally(new IOException(obstacle.get()));
            return;
        }
        configurations.put(lastIndex() + 1, after(change));
        append(null);
        worldChanged();
        time.after(delay(), () -> done.complete(null));
    }

    void handOver(Member to, CompletableFuture<Void> done) {
        if (!currentMembers().contains(to) || !running.containsKey(to.store())) {
            done.completeExceptionally(new IOException(to + " cannot lead"));
            return;
        }
        successor = to;
        leader = null;
        worldChanged();
        done.complete(null);
    }

    // --- leader election ---

    private List<Member> currentMembers() {
        return configurations.lastEntry().getValue().voters();
    }

    private boolean isTogether(SimulatedNode one, SimulatedNode other) {
        return Objects.equals(
                sides.get(one.self().store()), sides.get(other.self().store()));
    }

    private boolean mayLead(SimulatedNode node) {
        List<Member> members = currentMembers();
        long together = members.stream()
                .map(member -> running.get(member.store()))
                .filter(other -> other != null && isTogether(node, other))
                .count();
        return node.isRunning && members.contains(node.self()) && 2 * together > members.size();
    }

    /// Called when a node has started or stopped, or when the members or the network partitions have changed.
    private void worldChanged() {
        if (leader != null && !mayLead(leader)) {
            leader = null;
        }
        if (leader != null) {
            spread();
        } else if (!isElecting) {
            isElecting = true;
            time.after(ELECTION_TAKES, this::elect);
        }
    }

    private void elect() {
        isElecting = false;
        List<SimulatedNode> candidates =
                running.values().stream().filter(this::mayLead).toList();
        if (leader != null || candidates.isEmpty()) {
            return;
        }
        SimulatedNode elected = candidates.get(random.nextInt(candidates.size()));
        for (SimulatedNode candidate : candidates) {
            elected = candidate.self().equals(successor) ? candidate : elected;
        }
        successor = null;
        leader = elected;
        term++;
        append(null);
        spread();
    }

    private void spread() {
        for (SimulatedNode node : running.values()) {
            time.after(delay(), () -> catchUp(node, lastIndex()));
        }
    }

    // --- replication and snapshots ---

    private void catchUp(SimulatedNode node, long upTo) {
        SimulatedNode from = leader;
        boolean isFed = configurations.lastEntry().getValue().all().contains(node.self())
                || node.self().equals(newcomer);
        if (from == null || !hears(node) || !isFed) {
            return;
        }
        try {
            if (node.disk.knownIndex < from.disk.cutUpTo) {
                takeSnapshotOf(from, node);
            }
            while (node.isRunning && node.handedIndex < upTo) {
                hand(node, node.handedIndex + 1);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void takeSnapshotOf(SimulatedNode from, SimulatedNode node) throws IOException {
        Snapshot snapshot = Objects.requireNonNull(from.disk.snapshot);
        node.state.install(snapshot.file(), snapshot.logIndex());
        node.disk.snapshot = snapshot;
        node.disk.knownIndex = snapshot.logIndex();
        node.disk.cutUpTo = snapshot.logIndex();
        node.handedIndex = snapshot.logIndex();
    }

    private void hand(SimulatedNode node, long logIndex) {
        Entry entry = entries.get((int) logIndex - 1);
        node.disk.knownIndex = Math.max(node.disk.knownIndex, logIndex);
        try {
            if (entry.command() == null) {
                node.state.advance(logIndex);
            } else {
                int _ = node.state.apply(new Commit(logIndex, entry.term(), entry.command()));
            }
        } catch (RuntimeException | Error defect) {
            node.state.failed(defect);
            stop(node.self());
            throw defect;
        }
        node.handedIndex = logIndex;
        snapshotIfDue(node);
    }

    private void snapshotIfDue(SimulatedNode node) {
        Snapshot last = node.disk.snapshot;
        long since = node.handedIndex - (last == null ? 0 : last.logIndex());
        if (since >= limits.snapshotTriggerEntries()) {
            beginSnapshot(node);
        }
    }

    boolean discardUpTo(SimulatedNode node, long logIndex) {
        Snapshot last = node.disk.snapshot;
        if (last == null || last.logIndex() < logIndex) {
            beginSnapshot(node);
            return false;
        }
        node.disk.cutUpTo = Math.max(node.disk.cutUpTo, logIndex);
        return true;
    }

    private void beginSnapshot(SimulatedNode node) {
        if (node.isWritingSnapshot || node.state.appliedIndex() > node.handedIndex) {
            return;
        }
        node.isWritingSnapshot = true;
        ReplicatedState.Pin pin = node.state.pin();
        time.after(delay(), () -> write(node, pin));
    }

    private void write(SimulatedNode node, ReplicatedState.Pin pin) {
        long logIndex = pin.logIndex();
        Path file = directory.resolve(node.self().store() + "-" + logIndex);
        try (pin) {
            if (!node.isRunning) {
                return;
            }
            pin.writeTo(file);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        var _ = node.state.syncPoint(logIndex).whenComplete((_, failure) -> {
            node.isWritingSnapshot = false;
            if (failure == null && node.isRunning) {
                node.disk.snapshot = new Snapshot(file, logIndex);
                node.disk.cutUpTo = Math.max(node.disk.cutUpTo, logIndex - limits.preservedEntries());
            }
        });
    }
}
