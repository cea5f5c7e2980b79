package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.RemovedFromCluster;
import dev.lockstep.cluster.consensus.ReplicatedState;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.ratis.snapshot.Compaction;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSchedule;
import dev.lockstep.cluster.consensus.ratis.storage.LogEnds;
import dev.lockstep.cluster.consensus.ratis.storage.LogFrame;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import dev.lockstep.cluster.consensus.ratis.storage.OpenSegment;
import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import dev.lockstep.cluster.consensus.ratis.storage.VoteFile;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The ordered log, implemented with Apache Ratis.
public final class RatisConsensus implements Consensus {
    private static final Logger log = LoggerFactory.getLogger(RatisConsensus.class);

    private static final String READ = PeerPort.LOG_CALLS + "read";
    private static final String TERM = PeerPort.LOG_CALLS + "term";
    private static final String MEMBERS = PeerPort.LOG_CALLS + "members";
    private static final String TRANSFER = PeerPort.LOG_CALLS + "transfer";
    private static final String NOTHING = PeerPort.LOG_CALLS + "nothing";
    private static final int PROPOSALS_MAX = 512;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(2500);
    private static final Duration MEMBERS_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TRANSFER_RETRIES = Duration.ofSeconds(10);
    private static final Executor TRANSFER_PAUSE = CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS);
    /// The time without a message after which a peer counts as unresponsive. A healthy peer sends Raft messages
    /// several times per second.
    private static final long UNHEARD_MILLIS = 1_500;

    private final RatisConfig config;
    private final PeerPort port;
    private final RaftServer server;
    private final CatalogStateMachine machine;
    public final RaftServer.Division division;
    private final LeadershipProof leadership;

    private final RaftGroupId group;
    private final MemberChanges changes;
    private final ConfirmedEntries confirmed;
    private final boolean isOlder;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private final ProposalOrder order = new ProposalOrder();
    private final OwnProposals own;

    private final Periodic eachSecond;
    private final Semaphore proposals = new Semaphore(PROPOSALS_MAX);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon(true).name("consensus-timer").factory());

    /// The last result of [#members], which is needed for every message from a peer.
    private volatile @Nullable Listed listed;

    private record Listed(RaftConfiguration configuration, long addressChanges, MemberList members) {}

    private RatisConsensus(
            RatisConfig config,
            PeerPort port,
            RaftServer server,
            CatalogStateMachine machine,
            EntrySenders senders,
            ConfirmedEntries confirmed,
            boolean isOlder)
            throws IOException {
        this.config = config;
        this.port = port;
        this.server = server;
        this.machine = machine;
        this.group = RaftGroupId.valueOf(config.group());
        this.confirmed = confirmed;
        this.isOlder = isOlder;
        this.division = server.getDivision(group);
        this.leadership = new LeadershipProof(port, division, TERM, CALL_TIMEOUT);
        this.changes = new MemberChanges(server, division, senders, timer, client, calls, () -> {
            var _ = write(LogFrame.nothing());
        });
        this.own = new OwnProposals(port, order, new EarlyElection(server, division, timer));
        AdaptiveElectionTimeout timeouts = new AdaptiveElectionTimeout(division, senders);
        machine.onNewLeader(() -> {
            timeouts.keepLeading();
            own.leaderHasChanged();
        });
        SilentPeers silent = new SilentPeers(port, TERM, this::unheard, SilentPeers.reconnecting(server));
        ElectionBackoff backoff = new ElectionBackoff(server, division);
        FailedConnections connections = new FailedConnections(division);
        Periodic.Task upkeep = () -> {
            silent.ask();
            connections.reset();
            confirmed.remember(division);
            backoff.adjust(timeouts.extraForVotes());
            timeouts.keepLeading();
            handOverIfFull();
        };
        this.eachSecond = Periodic.every("consensus-upkeep", Duration.ofSeconds(1), upkeep, defect -> {
            // The failure is ignored if the Ratis server has stopped, because its log cannot be read then. The
            // state machine reports why the server stopped.
            if (division.getInfo().isAlive()) {
                machine.failed(defect);
            }
        });
        eachSecond.start();
    }

    /// Starts the log of this node and takes over the peer port. From then on, `state` receives the commits.
    ///
    /// @throws IOException if the directory is damaged, belongs to a different state directory, or is missing
    ///     although this is not the node's first start
    public static RatisConsensus start(RatisConfig config, PeerPort port, ReplicatedState state, LogSpace space)
            throws IOException {
        RatisInternals.requireSupportedVersion();
        RaftGroupId groupId = RaftGroupId.valueOf(config.group());
        boolean isFormatted =
                Files.exists(config.directory().resolve(config.group().toString()));
        if (!isFormatted && !config.isNew()) {
            throw new IOException("the log is missing: " + config.directory()
                    + ". If the disk with the log was replaced, run this on a healthy server: lockstep members replace "
                    + config.self().node());
        }
        Path home = config.directory().resolve(config.group().toString());
        VoteFile vote = new VoteFile(home);
        vote.requireWhole(config.self().node().value());
        MembersFile kept = new MembersFile(home);
        kept.requireWhole(config.self().node().value());
        for (OpenSegment segment : OpenSegment.in(home.resolve("current"))) {
            segment.removeTornRecord();
            segment.closeIfBehindSnapshot(home);
        }
        kept.endInterruptedPromotion(config.self());
        long lastClosedIndex = ReplayedSegments.lastIndex(home.resolve("current"));
        // The initial member list makes this node a voter only if it is a founder and has no stored member
        // list yet. A joining node must not vote until the leader promotes it. A restarted founder must not
        // be a voter in this list either. Ratis falls back to this list while it installs a snapshot, and the
        // founder could then elect itself.
        List<RaftPeer> peers = config.members().isEmpty() || !kept.known().isEmpty()
                ? List.of(RaftMembers.learner(config.self()))
                : config.members().stream().map(RaftMembers::peer).toList();
        Parameters parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, (builder, types) -> port.serveOn(builder));
        GrpcTlsConfig tls = port.tls();
        if (tls != null) {
            GrpcConfigKeys.TLS.setConf(parameters, tls);
        }
        EntrySenders senders = new EntrySenders(port.lines());
        LostEntries lost = new LostEntries(System::nanoTime);
        ConfirmedEntries confirmed = new ConfirmedEntries(config.self(), port, senders, LogEnds.read(home), lost);
        FullDiskGuard disk = new FullDiskGuard(space);
        GrpcWithOwnSenders.hand(confirmed, senders, disk, parameters);
        ConfirmedEntries.End end = new ConfirmedEntries.End(
                vote.term(), Math.max(kept.lastIndex(), state.appliedIndex()), state.appliedIndex());
        boolean isOlder = confirmed.isLogOlder(kept.known(), () -> end).join();
        CatalogStateMachine machine = new CatalogStateMachine(
                state,
                kept,
                new SnapshotSchedule(config.snapshotTriggerEntries(), RatisConfig.SNAPSHOT_BYTES_MIN),
                new Compaction(RatisConfig.SNAPSHOT_BYTES_MIN, senders::neededIndex),
                disk);
        RaftProperties properties = RatisSettings.of(config, port.address());
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftMembers.peerId(config.self()))
                .setGroup(RaftGroup.valueOf(groupId, peers))
                .setStateMachine(machine)
                .setProperties(properties)
                .setParameters(parameters)
                .setOption(isFormatted ? RaftStorage.StartupOption.RECOVER : RaftStorage.StartupOption.FORMAT)
                .build();
        lost.holdBack(server.getDivision(groupId));
        port.handOver();
        startLog(config, port.address(), server, machine);
        requireUnbroken(config, server, machine, state.appliedIndex());
        RatisConsensus consensus = new RatisConsensus(config, port, server, machine, senders, confirmed, isOlder);
        machine.replays(new ReplayedSegments(consensus.division.getRaftLog(), lastClosedIndex));
        port.serve(PeerPort.LOG_CALLS, (caller, method, request) -> consensus.serve(method, request));
        return consensus;
    }

    /// Makes a stopped node the only member of its cluster, after a majority of the voters has been lost
    /// permanently.
    ///
    /// @param directory the directory that contains the log
    /// @return the other members, which must never run again with their old data
    public static List<Member> keepOnly(Path directory, UUID group, Member survivor) throws IOException {
        return new MembersFile(directory.resolve(group.toString())).keepOnly(survivor);
    }

    /// Returns whether a stopped node has ever stored a member list of its cluster.
    public static boolean hasMemberList(Path directory, UUID group) throws IOException {
        return !new MembersFile(directory.resolve(group.toString())).known().isEmpty();
    }

    private static void startLog(RatisConfig config, Address listen, RaftServer server, CatalogStateMachine machine)
            throws IOException {
        String damaged = "the log in " + config.directory() + " is damaged or incomplete: this node's state is"
                + " unusable; run this on a healthy server: lockstep members replace "
                + config.self().node();
        try {
            server.start();
        } catch (IOException | RuntimeException failed) {
            if (Causes.root(failed) instanceof BindException) {
                throw new IOException(
                        "cannot listen on " + listen + ": another program has just taken the port", failed);
            }
            if (machine.disk().isFull()) {
                throw new IOException(
                        "cannot start the log in " + config.directory() + ": the disk is full; free some space",
                        failed);
            }
            throw new LostStore(damaged + " (" + Causes.root(failed).getMessage() + ")", failed);
        }
        RaftServer.Division started = server.getDivision(RaftGroupId.valueOf(config.group()));
        machine.started(() -> whyStopped(started), () -> RatisInternals.stopEviction(started.getRaftLog()));
        if (!started.getInfo().isAlive()) {
            machine.stopping();
            server.close();
            throw new LostStore(damaged);
        }
        LearnersTimer.becomeLearnerUnlessVoter(started);
        // The pause monitor wakes up several times per second, to make a leader step down after a long pause of
        // the process. That is unnecessary, because the first answer of a follower reports the new leader.
        RatisInternals.stopPauseMonitor(server);
    }

    /// Only a leader or a candidate closes its log because it was removed. A node that is joining is not in the
    /// member list either, but it is neither of those.
    private static IOException whyStopped(RaftServer.Division division) {
        DivisionInfo info = division.getInfo();
        return (info.isLeader() || info.isCandidate()) && !RaftMembers.isIn(division.getId(), division.getRaftConf())
                ? new RemovedFromCluster(RaftMembers.node(division.getId()))
                : new IOException("the Raft log stopped unexpectedly");
    }

    /// Refuses to start if acknowledged entries are missing from this node's log. If the snapshot that precedes a
    /// compacted log is missing, the node would silently stop applying commits. If the log is too short, the node
    /// could vote for a candidate that lacks commits.
    ///
    /// @param appliedIndex the last index that the state machine has applied. All entries up to this index were
    ///     once durable in the log
    private static void requireUnbroken(
            RatisConfig config, RaftServer server, CatalogStateMachine machine, long appliedIndex) throws IOException {
        RaftLog log = server.getDivision(RaftGroupId.valueOf(config.group())).getRaftLog();
        SnapshotInfo snapshot = machine.getLatestSnapshot();
        long covered = snapshot == null ? RaftLog.INVALID_LOG_INDEX : snapshot.getIndex();
        TermIndex newest = log.getLastEntryTermIndex();
        long last = Math.max(0, Math.max(covered, newest == null ? covered : newest.getIndex()));
        String broken = log.getStartIndex() > covered + 1
                ? "begins at index " + log.getStartIndex() + ", but the snapshot that covers the earlier entries is"
                        + " missing"
                : appliedIndex > last
                        ? "ends at index " + last + ", but this node had already applied index " + appliedIndex
                        : "";
        if (!broken.isEmpty()) {
            machine.stopping();
            server.close();
            throw new LostStore("the log in " + config.directory() + " " + broken
                    + ": this node's state is unusable; run this on a healthy server: lockstep members replace "
                    + config.self().node());
        }
    }

    // --- proposals and reads ---

    @Override
    public CompletableFuture<Long> propose(Bytes command) {
        if (!proposals.tryAcquire()) {
            return failed("too many proposals are in flight");
        }
        return proposeAtLeader(command).whenComplete((index, failure) -> proposals.release());
    }

    private CompletableFuture<Long> proposeAtLeader(Bytes command) {
        if (division.getInfo().isLeader()) {
            return own.await(command, enter(command));
        }
        if (!isAdmissible(command)) {
            return failed("the command is malformed or too large");
        }
        Member leader = leader();
        return leader == null ? failed("no leader is known") : own.forward(leader, command);
    }

    @Override
    public int windowBytes() {
        RaftPeerId leader = division.getInfo().getLeaderId();
        List<NodeId> voters =
                peers().stream().map(peer -> RaftMembers.node(peer.getId())).toList();
        return leader == null ? 0 : own.windowBytes(config.self().node(), RaftMembers.node(leader), voters);
    }

    @Override
    public CompletableFuture<Long> readIndex() {
        return atLeader(READ, Bytes.EMPTY, CALL_TIMEOUT, this::read);
    }

    @Override
    public boolean discardUpTo(long logIndex) throws IOException {
        return new LogDiscarding(division, machine, this::appendNothing).step(logIndex);
    }

    private void appendNothing() {
        var _ = atLeader(NOTHING, Bytes.EMPTY, CALL_TIMEOUT, () -> write(LogFrame.nothing()));
    }

    private CompletableFuture<Long> enter(Bytes command) {
        FailPoint.LOG_ENTERING.pass();
        return isAdmissible(command)
                ? write(LogFrame.command(command))
                : failed("the command is malformed or too large");
    }

    /// Returns whether a command may enter the log. The size is checked because a leader steps down if it is
    /// asked to write an oversized entry.
    private boolean isAdmissible(Bytes command) {
        return command.size() <= Limits.COMMAND_BYTES_MAX && machine.isReadable(command);
    }

    private CompletableFuture<Long> write(Message message) {
        try {
            machine.disk().requireRoomForEntries(message.size());
        } catch (IOException full) {
            return CompletableFuture.failedFuture(full);
        }
        return submit(message, RaftClientRequest.writeRequestType()).thenApply(RaftClientReply::getLogIndex);
    }

    /// Returns a log index that is at least as high as every index committed before the call. The result is
    /// available only after a majority has confirmed that this node was the only leader at some point after the
    /// call.
    private CompletableFuture<Long> read() {
        CompletableFuture<Void> proof = leadership.prove();
        return submit(Message.EMPTY, RaftClientRequest.readRequestType())
                .thenApply(reply ->
                        reply.getMessage().getContent().asReadOnlyByteBuffer().getLong())
                .thenCombine(proof, (index, proven) -> index);
    }

    private CompletableFuture<RaftClientReply> submit(Message message, RaftClientRequest.Type type) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(server.getId())
                .setGroupId(group)
                .setCallId(calls.incrementAndGet())
                .setMessage(message)
                .setType(type)
                .build();
        try {
            // The request bypasses `server`, which would pass the request to another thread and wait for that
            // thread.
            return ((RaftClientAsynchronousProtocol) division)
                    .submitClientRequestAsync(request)
                    .thenApply(RatisConsensus::checked);
        } catch (IOException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    static RaftClientReply checked(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(
                    new IOException("the request failed: " + Causes.text(reply.getException()), reply.getException()));
        }
        return reply;
    }

    private CompletableFuture<Long> atLeader(
            String method, Bytes request, Duration timeout, Supplier<CompletableFuture<Long>> here) {
        if (division.getInfo().isLeader()) {
            return here.get();
        }
        Member leader = leader();
        if (leader == null) {
            return failed("no leader is known");
        }
        return port.call(Target.of(leader), method, request, timeout)
                .thenApply(answer -> answer.buffer().getLong());
    }

    /// Answers the calls of other nodes. Most calls are answered only if this node is the leader. Each call runs
    /// on its own virtual thread.
    Bytes serve(String method, Bytes request) throws IOException, InterruptedException {
        if (method.equals(TERM)) {
            return leadership.answer();
        }
        if (method.equals(ConfirmedEntries.LOG_END)) {
            return confirmed.answer(request, division);
        }
        if (method.equals(ConfirmedEntries.LOG_ENDS)) {
            return confirmed.told(request);
        }
        if (!division.getInfo().isLeader()) {
            throw new IOException("the called node is not the leader");
        }
        try {
            CompletableFuture<Long> answer = switch (method) {
                case OwnProposals.PROPOSE -> order.inTurn(request, this::enter);
                case READ -> read();
                case NOTHING -> write(LogFrame.nothing());
                case MEMBERS -> changes.change(MemberCodec.change(request));
                case TRANSFER ->
                    changes.transfer(
                            RaftMembers.peerId(MemberCodec.decode(Messages.decode(Wire.Member.parser(), request))));
                default -> throw CodedException.unknownCall(method);
            };
            return Bytes.ofLong(answer.get(MEMBERS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException failure) {
            throw new IOException("the request failed: " + Causes.text(failure), failure);
        }
    }

    // --- members ---

    @Override
    public CompletableFuture<Void> change(MemberChange change) {
        return atLeader(MEMBERS, MemberCodec.encode(change), MEMBERS_TIMEOUT, () -> changes.change(change))
                .thenAccept(index -> {});
    }

    /// Returns the peers that are silent although this node expects messages from them. A leader expects messages
    /// from its followers and learners. If there is no leader, all other voters are returned.
    private Set<RaftPeer> unheard() {
        DivisionInfo info = division.getInfo();
        Set<RaftPeer> unheard = new HashSet<>(info.isLeader() || info.getLeaderId() == null ? peers() : List.of());
        if (info.isLeader()) {
            unheard.addAll(division.getRaftConf().getAllPeers(RaftPeerRole.LISTENER));
        }
        unheard.removeIf(peer -> peer.getId().equals(server.getId())
                || (info.isLeader() && changes.silentMillis(peer.getId()).orElse(0) < UNHEARD_MILLIS));
        return unheard;
    }

    /// Offers the leadership to another voter while this leader's disk is full. The voter is chosen at random,
    /// because it may be down, or may refuse because its disk is full too.
    private void handOverIfFull() {
        if (!division.getInfo().isLeader() || !machine.disk().isFull()) {
            return;
        }
        List<RaftPeerId> others = peers().stream()
                .map(RaftPeer::getId)
                .filter(peer -> !peer.equals(server.getId())
                        && changes.silentMillis(peer).orElse(Long.MAX_VALUE) < UNHEARD_MILLIS)
                .toList();
        if (!others.isEmpty()) {
            var _ = changes.transfer(others.get(ThreadLocalRandom.current().nextInt(others.size())));
        }
    }

    @Override
    public CompletableFuture<Void> transferLeadership(Member to) {
        try {
            FailPoint.MEMBERS_TRANSFERRING.reach();
        } catch (IOException injected) {
            return CompletableFuture.failedFuture(injected);
        }
        return transfer(to, System.nanoTime() + TRANSFER_RETRIES.toNanos());
    }

    /// Repeats a failed transfer until the deadline, because another node may win the election.
    private CompletableFuture<Void> transfer(Member to, long deadlineNanos) {
        RaftPeerId peer = RaftMembers.peerId(to);
        return atLeader(
                        TRANSFER,
                        Messages.encode(MemberCodec.encode(to)),
                        MEMBERS_TIMEOUT,
                        () -> changes.transfer(peer))
                .thenAccept(index -> {})
                .exceptionallyComposeAsync(
                        failure -> {
                            log.atDebug().setCause(failure).log("a transfer of the leadership has failed");
                            return System.nanoTime() - deadlineNanos < 0
                                            && division.getInfo().isAlive()
                                    ? transfer(to, deadlineNanos)
                                    : failed(
                                            to.node()
                                                    + " did not become the leader: check with `lockstep status` that it is running and that no member is joining or leaving, and repeat the command");
                        },
                        TRANSFER_PAUSE);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // equal configurations may differ in the addresses of their peers
    public MemberList members() {
        RaftConfiguration now = division.getRaftConf();
        long addressChanges = port.addressChanges();
        Listed known = listed;
        if (known == null || known.configuration() != now || known.addressChanges() != addressChanges) {
            known = new Listed(now, addressChanges, members(now));
            listed = known;
        }
        return known.members();
    }

    private MemberList members(RaftConfiguration now) {
        Collection<RaftPeer> learners = now.getAllPeers(RaftPeerRole.LISTENER);
        return new MemberList(
                now.getLogEntryIndex(),
                whereNow(now.getAllPeers()),
                whereNow(learners),
                now.getAllPeers().stream()
                        .filter(RaftMembers::isWitness)
                        .findFirst()
                        .map(port::whereNow),
                whereNow(learners.stream().filter(RaftMembers::isReader).toList()),
                whereNow(learners.stream().filter(RaftMembers::isWriter).toList()));
    }

    private List<Member> whereNow(Collection<RaftPeer> peers) {
        return peers.stream().map(port::whereNow).toList();
    }

    private Collection<RaftPeer> peers() {
        return division.getRaftConf().getAllPeers();
    }

    /// Returns the current leader, or null if it is unknown. Also returns null while this node is not a member
    /// yet, because the other members would refuse its calls.
    private @Nullable Member leader() {
        RaftPeerId leader = RaftMembers.isIn(server.getId(), division.getRaftConf())
                ? division.getInfo().getLeaderId()
                : null;
        RaftPeer peer = leader == null ? null : division.getRaftConf().getPeer(leader);
        return peer == null ? null : port.whereNow(peer);
    }

    @Override
    public void dropCachedEntries() {
        RatisInternals.evictClosedSegments(
                division.getRaftLog(), division.getInfo().getLastAppliedIndex());
    }

    @Override
    public ConsensusStatus status() {
        return RatisStatus.of(division, leader());
    }

    /// Returns whether this node detected at startup that its log had been restored to an older state.
    public boolean isOlder() {
        return isOlder;
    }

    static <T> CompletableFuture<T> failed(String reason) {
        return CompletableFuture.failedFuture(new IOException(reason));
    }

    /// Closes the log, with a timeout. The timeout is needed because Ratis, after it has closed the log, waits
    /// indefinitely for all server connections to close.
    @Override
    public void close() {
        eachSecond.close();
        timer.shutdownNow();
        machine.stopping();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Thread.ofPlatform().daemon(true).name("consensus-close").start(() -> {
            try {
                server.close();
                closed.complete(null);
            } catch (IOException | RuntimeException failure) {
                closed.completeExceptionally(failure);
            }
        });
        try {
            closed.get(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException unended) {
            log.atDebug().log("peer connections did not close in time");
        } catch (ExecutionException failure) {
            throw new IllegalStateException("cannot close the log", failure.getCause());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
