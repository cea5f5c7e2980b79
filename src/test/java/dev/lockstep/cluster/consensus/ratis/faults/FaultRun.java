package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.ratis.LogMessageHook;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import dev.lockstep.cluster.consensus.ratis.faults.FaultyNetwork.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;

/// Runs one seed. Odd seeds begin with three members, and even seeds with five. Clients propose and read, and the
/// members change, while faults are injected. Then the faults end, and the cluster must recover.
final class FaultRun implements AutoCloseable {
    private static final int BURSTS = 10;
    private static final int FAULTS_PER_BURST = 12;
    private static final Duration BETWEEN_FAULTS = Duration.ofMillis(80);

    /// The next burst waits for this many commits, so that the cluster does as much work on a busy machine.
    private static final int COMMITS_BETWEEN_BURSTS = 30;

    private static final Duration BETWEEN_REQUESTS = Duration.ofMillis(25);
    private static final Duration BETWEEN_CHANGES = Duration.ofMillis(500);
    private static final Duration IDLE = Duration.ofMillis(600);
    private static final Duration RECOVERY_MAX = Duration.ofMinutes(2);
    private static final Duration ANSWER_MAX = Duration.ofSeconds(5);

    private final long seed;
    private final Random random;
    private final Random clients;
    private final Tally tally = new Tally();
    private final RaftOracle oracle = new RaftOracle(tally);
    private final FaultyNetwork network;
    private final EventLoopGroup relays = new NioEventLoopGroup(1);
    private final MemberChurn members;
    private final LogMessageHook flushes;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch faultsEnded = new CountDownLatch(1);
    private final AtomicLong proposals = new AtomicLong();
    private volatile boolean isIdle;
    private volatile boolean isClosed;

    @FunctionalInterface
    private interface Activity {
        void run() throws IOException, InterruptedException;
    }

    FaultRun(long seed, Path home) throws IOException {
        this.seed = seed;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.clients = new Random(random.nextLong());
        this.network = new FaultyNetwork(random.nextLong());
        UUID group = UUID.randomUUID();
        Surroundings around = new Surroundings(random.nextLong(), group, home, network, relays.next(), oracle, tally);
        this.members = new MemberChurn(seed % 2 == 0 ? 5 : 3, random.nextLong(), around);
        this.flushes = new LogMessageHook(
                "{}: flush {}",
                group,
                writer -> members.nodes().stream()
                        .filter(node -> writer.startsWith(node.id() + "@"))
                        .forEach(node -> node.disk().beforeFlush()));
    }

    /// @throws AssertionError with the history of the run, if the oracle has found a violation
    Tally run() throws IOException, InterruptedException {
        for (EngineNode node : members.nodes()) {
            node.start();
        }
        require("the founders commit", this::hasConverged);
        var _ = untilFaultsEnd(BETWEEN_REQUESTS, () -> {
            var _ = background(this::request);
        });
        CompletableFuture<Void> churn = untilFaultsEnd(BETWEEN_CHANGES, () -> members.changeOne(() -> isClosed));
        for (int burst = 1; burst <= BURSTS; burst++) {
            long faults = (long) burst * FAULTS_PER_BURST;
            Polling.every(BETWEEN_FAULTS).until(() -> {
                injectFault();
                return tally.of(Tally.Event.FAULTS) == faults;
            });
            long commits = tally.of(Tally.Event.COMMITS) + COMMITS_BETWEEN_BURSTS;
            require("the cluster commits after a burst of faults", () -> tally.of(Tally.Event.COMMITS) >= commits);
        }

        oracle.record("the faults end");
        faultsEnded.countDown();
        network.repair();
        members.nodes().forEach(node -> node.disk().speedUp());
        require("the last change of members completes", churn::isDone);
        require("all members commit again, and agree on the members", this::hasConverged);
        return tally;
    }

    private CompletableFuture<Void> untilFaultsEnd(Duration pause, Activity step) {
        return background(() -> {
            while (!faultsEnded.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
                step.run();
            }
        });
    }

    private CompletableFuture<Void> background(Activity activity) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        activity.run();
                    } catch (IOException | RuntimeException failure) {
                        failure.printStackTrace();
                        oracle.violation(failure.toString());
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
                    }
                },
                threads);
    }

    // --- clients ---

    private void request() {
        List<EngineNode> nodes = members.nodes();
        var _ = read(nodes.get(clients.nextInt(nodes.size())));
        EngineNode proposer = nodes.get(clients.nextInt(nodes.size()));
        for (int left = isIdle ? 0 : clients.nextInt(4) == 0 ? 5 : 1; left > 0; left--) {
            var _ = propose(proposer);
        }
    }

    private Optional<CompletableFuture<Long>> propose(EngineNode node) {
        Bytes command = Bytes.utf8(proposals.incrementAndGet() + " ".repeat(clients.nextInt(300)));
        return node.call(log -> log.propose(command).thenApply(index -> {
            oracle.acknowledged(command, index);
            return index;
        }));
    }

    private Optional<CompletableFuture<Void>> read(EngineNode node) {
        long committedBefore = oracle.committedIndex();
        return node.call(log -> log.readIndex().thenAccept(index -> oracle.read(node.id(), committedBefore, index)));
    }

    // --- faults ---

    private void injectFault() {
        tally.count(Tally.Event.FAULTS);
        List<EngineNode> nodes = members.nodes();
        EngineNode any = nodes.get(random.nextInt(1 << 16) % nodes.size());
        EngineNode node = random.nextInt(3) == 0
                ? nodes.stream().filter(EngineNode::isLeader).findFirst().orElse(any)
                : any;
        NodeId id = node.id();
        NodeId other = nodes.get(random.nextInt(1 << 16) % nodes.size()).id();
        Duration duration = Duration.ofMillis(100 + random.nextInt(1900));
        BiPredicate<NodeId, NodeId> allLinks = (from, to) -> from.equals(id) || to.equals(id);
        BiPredicate<NodeId, NodeId> oneWay =
                id.equals(other) ? (_, to) -> to.equals(id) : (from, to) -> from.equals(id) && to.equals(other);
        int dice = random.nextInt(100);
        String fault;
        if (dice < 50) {
            Kind kind = dice < 20 ? Kind.REPETITION : dice < 32 ? Kind.DELAY : dice < 42 ? Kind.LOSS : Kind.CUT;
            network.add(kind, kind == Kind.REPETITION ? allLinks : oneWay, duration);
            fault = kind + " of messages, with " + other;
        } else if (dice < 75) {
            node.disk().slowDown(duration, random.nextBoolean() ? 30 : 400);
            fault = "slow disk";
        } else if (dice < 80) {
            network.add(Kind.CUT, allLinks, duration);
            fault = "isolation";
        } else if (dice < 83) {
            Set<NodeId> side = Set.copyOf(List.of(id, other));
            network.add(Kind.CUT, (from, to) -> side.contains(from) != side.contains(to), duration);
            fault = "partition, with " + other;
        } else if (dice < 85) {
            var _ = background(() -> pause(node, duration));
            fault = "pause";
        } else if (dice < 88) {
            var _ = background(() -> pauseIdleLeader(duration.plusSeconds(1)));
            fault = "pause of the leader, after a time without proposals";
        } else if (dice < 93) {
            double keptShare = Math.min(1, 2 * random.nextDouble());
            List<EngineNode> victims = random.nextInt(8) == 0 ? nodes : List.of(node);
            for (EngineNode victim : victims) {
                var _ = background(() -> victim.restart(duration, keptShare, faultsEnded));
            }
            fault = victims.size() == 1 ? "power loss" : "power loss of all members";
        } else if (dice < 96) {
            var _ = background(() -> node.call(log -> log.transferLeadership(any.member())));
            fault = "transfer of the leadership to " + any.id();
        } else {
            var _ = background(() -> discardLog(node));
            fault = "compaction for an erasure";
        }
        oracle.record(id + ", " + duration.toMillis() + " ms: " + fault);
    }

    private void pause(EngineNode node, Duration duration) throws InterruptedException {
        network.add(Kind.STALL, (from, to) -> from.equals(node.id()) || to.equals(node.id()), duration);
        node.pause(duration, faultsEnded);
    }

    /// An idle leader may take shortcuts for reads, and no later entry repairs a lost message.
    private void pauseIdleLeader(Duration duration) throws InterruptedException {
        isIdle = true;
        boolean hasEnded = faultsEnded.await(IDLE.toNanos(), TimeUnit.NANOSECONDS);
        Optional<EngineNode> leader =
                members.nodes().stream().filter(EngineNode::isLeader).findFirst();
        if (leader.isPresent() && !hasEnded) {
            var _ = background(() -> pause(leader.get(), duration));
        }
        isIdle = false;
    }

    private void discardLog(EngineNode node) throws InterruptedException {
        long index = node.appliedIndex();
        Polling.every(Duration.ofMillis(100))
                .until(() -> faultsEnded.getCount() == 0
                        || node.appliedIndex() < index
                        || node.call(log -> log.discardUpTo(index)).orElse(true));
    }

    // --- recovery ---

    /// Returns whether a proposal of each member is committed, and all members then apply the whole log and have
    /// the expected member list.
    private boolean hasConverged() throws InterruptedException {
        for (EngineNode node : members.nodes()) {
            Optional<CompletableFuture<Long>> proposal = propose(node);
            if (proposal.isEmpty()
                    || Futures.tryAwait(proposal.get(), ANSWER_MAX).isEmpty()) {
                return false;
            }
        }
        long index = oracle.committedIndex();
        return Polling.every(Duration.ofMillis(20))
                .atMost(ANSWER_MAX)
                .until(() -> members.nodes().stream()
                        .allMatch(node -> node.appliedIndex() >= index
                                && node.call(RatisConsensus::members)
                                        .filter(members::isExpected)
                                        .isPresent()));
    }

    private void require(String fact, Polling.Attempt<Boolean, InterruptedException> condition)
            throws InterruptedException {
        if (!Polling.every(Duration.ofMillis(100))
                .atMost(RECOVERY_MAX)
                .until(() -> !oracle.violations().isEmpty() || condition.run())) {
            oracle.hang("it did not happen in time that " + fact);
        }
        if (!oracle.violations().isEmpty()) {
            System.out.println(oracle.history());
            members.nodes().forEach(System.out::println);
            throw new AssertionError("seed " + seed + ": " + oracle.violations().getFirst());
        }
    }

    @Override
    public void close() {
        isClosed = true;
        faultsEnded.countDown();
        members.nodes().stream().map(node -> background(node::retire)).toList().forEach(CompletableFuture::join);
        threads.shutdownNow();
        flushes.close();
        var _ = relays.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
