package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.LogCluster;
import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.TapeState;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/// A test cluster of real Ratis servers in this process. Each server has its own directory and a free port on the
/// loopback address.
public final class RatisCluster extends LogCluster {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration FIRST_ELECTION = Duration.ofSeconds(10);
    /// An election timeout for tests that need a stable leader. With the default, a busy machine causes elections.
    public static final Duration STABLE_LEADER = Duration.ofSeconds(2);

    private static final int SEGMENT_BYTES_MAX = 4096;
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");

    private final UUID group = UUID.randomUUID();
    private final Path home;
    private final long snapshotTriggerEntries;
    private int silenceMillis = RatisConfig.SILENCE_MILLIS;
    private final List<Member> founders;
    private final List<Cable> cables = new ArrayList<>();
    private List<Member> told;
    private final Map<StoreId, NodeKey> keys = new HashMap<>();
    private final Map<StoreId, PeerPort> ports = new HashMap<>();
    private final Set<Member> full = ConcurrentHashMap.newKeySet();

    public RatisCluster(Path home, long snapshotTriggerEntries) throws IOException {
        this.home = home;
        this.snapshotTriggerEntries = snapshotTriggerEntries;
        this.founders = members(3, List.of());
        this.told = founders;
    }

    /// Creates a misconfigured cluster of five founders. In the member list of every node, the third founder has
    /// the address of the second founder.
    ///
    /// @param keys the keys of the founders, or an empty list for a cluster without authentication
    RatisCluster(Path home, List<NodeKey> keys) throws IOException {
        this.home = home;
        this.snapshotTriggerEntries = 1000;
        this.founders = members(5, keys);
        this.told = new ArrayList<>(founders);
        Member third = founders.get(2);
        told.set(2, new Member(third.node(), third.store(), founders.get(1).address()));
        keys.forEach(key -> this.keys.put(key.store(), key));
    }

    /// Routes all connections to each founder through a [Cable], and returns the cables in the order of the
    /// founders. Call this method before the founders start.
    public List<Cable> routeThroughCables() throws IOException {
        told = new ArrayList<>();
        for (Member founder : founders) {
            Cable cable = new Cable(founder.address());
            cables.add(cable);
            told.add(new Member(founder.node(), founder.store(), cable.address()));
        }
        return cables;
    }

    public static List<Member> members(int size, List<NodeKey> keys) throws IOException {
        List<Member> members = new ArrayList<>();
        for (int number = 1; number <= size; number++) {
            Address address = new Address("127.0.0.1", FreePorts.next());
            StoreId store = keys.isEmpty()
                    ? new StoreId("%016x".formatted(number))
                    : keys.get(number - 1).store();
            members.add(new Member(new NodeId("node" + number), store, address));
        }
        return List.copyOf(members);
    }

    @Override
    public List<Member> founders() {
        return founders;
    }

    /// Returns a node that is not a member yet and is not running.
    public static Member newcomer(int number) throws IOException {
        return new Member(
                new NodeId("node" + number),
                new StoreId("%016x".formatted(number)),
                members(1, List.of()).getFirst().address());
    }

    /// Waits until a founder is the leader, and returns it.
    public Member leader() {
        return Awaitility.await("there is a leader")
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> founders.stream()
                                .filter(member -> log(member).status().role() == RaftRole.LEADER)
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Override
    protected Consensus open(Member member, TapeState state) throws IOException {
        Path directory = home.resolve(member.store().value());
        boolean isNew = Files.notExists(directory);
        RatisConfig config = new RatisConfig(
                group,
                member,
                founders.contains(member) ? told : List.of(),
                Files.createDirectories(directory),
                isNew,
                snapshotTriggerEntries,
                SEGMENT_BYTES_MAX,
                silenceMillis);
        PeerPort port = new PeerPort(member, keys.get(member.store()), new AddressBook());
        port.trust(
                store -> founders.stream().anyMatch(founder -> founder.store().equals(store)));
        ports.put(member.store(), port);
        return RatisConsensus.start(config, port, state, new LogSpace() {
            @Override
            public boolean admits(long bytes) {
                return !full.contains(member);
            }

            @Override
            public void prepareVote() {}
        });
    }

    /// Returns the nodes whose disks are full. A test may change the set at any time.
    Set<Member> fullDisks() {
        return full;
    }

    /// Repeats a proposal until it succeeds. A failed attempt may be in the log, too.
    public void proposeUntilCommitted(Member member, Bytes command) {
        var _ = committedIndex(member, command);
    }

    private long committedIndex(Member member, Bytes command) {
        AtomicLong index = new AtomicLong();
        await("a proposal is committed", () -> {
            CompletableFuture<Long> proposal = ended("the proposal", log(member).propose(command));
            index.set(proposal.exceptionally(_ -> -1L).join());
            return index.get() >= 0;
        });
        return index.get();
    }

    /// Sets the minimum election timeout for the nodes that are started after this call.
    public void setElectionTimeout(Duration silence) {
        silenceMillis = (int) silence.toMillis();
    }

    /// Starts the founders, and restarts them if their first election has no winner. With the long timeout from
    /// [#setElectionTimeout], a second election would come too late.
    void startUntilOneLeads() throws IOException {
        while (true) {
            for (Member member : founders) {
                start(member);
            }
            try {
                Awaitility.await()
                        .atMost(FIRST_ELECTION)
                        .until(() -> founders.stream()
                                .allMatch(member -> log(member).status().hasQuorum()));
                return;
            } catch (ConditionTimeoutException splitVotes) {
                for (Member member : founders) {
                    stop(member);
                }
            }
        }
    }

    /// Proposes a command, and returns when all founders have applied it.
    public void proposeToAll(String command) {
        long index = committedIndex(founders.getFirst(), Bytes.utf8(command));
        await(
                "all founders have applied " + command,
                () -> founders.stream()
                        .map(this::state)
                        .allMatch(state -> state.appliedIndex() >= index
                                && state.commands().contains(command)));
    }

    /// Reads a private field.
    static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    /// Returns the directory in which the node stores its log.
    public Path directory(Member member) {
        return home.resolve(member.store().value()).resolve(group.toString());
    }

    RaftGroupId group() {
        return RaftGroupId.valueOf(group);
    }

    PeerPort port(Member member) {
        return Objects.requireNonNull(ports.get(member.store()), () -> member + " is not running");
    }

    @Override
    protected void shut(Member member, Consensus log) {
        log.close();
        PeerPort port = ports.remove(member.store());
        if (port != null) {
            port.close();
        }
    }

    @Override
    public void await(String fact, Callable<Boolean> look) {
        Awaitility.await(fact)
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(look);
    }

    @Override
    public long firstKeptIndex(Member member) throws IOException {
        try (Stream<Path> files = Files.list(directory(member).resolve("current"))) {
            return files.map(file -> SEGMENT.matcher(file.getFileName().toString()))
                    .filter(Matcher::matches)
                    .mapToLong(matcher -> Long.parseLong(matcher.group(1)))
                    .min()
                    .orElse(0);
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        ports.values().forEach(PeerPort::close);
        for (Cable cable : cables) {
            cable.close();
        }
    }
}
