package dev.lockstep.interfaces.overview;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.MemberFacts.Speed;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects status reports from all members and keeps the latest report of each member. The members are asked at
/// most once per second, regardless of the number of clients. Thread-safe.
public final class ClusterOverview implements AutoCloseable {
    private static final String PREFIX = "overview.";
    private static final String REPORT = PeerQuestions.REPORT;

    private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
    /// How long [#view] waits for the status reports of the members. If a member has not answered by then, its
    /// previous state is shown until the request to that member fails.
    private static final Duration PATIENCE = Duration.ofMillis(700);
    /// How long [#view] waits if the members have not been asked recently. This is longer than [#PATIENCE], so
    /// that the calls to unreachable members have time to fail.
    private static final Duration FIRST_PATIENCE = CALL_TIMEOUT.plusMillis(200);

    private static final long OLD_NANOS = Duration.ofSeconds(5).toNanos();
    /// If a member has answered within this time, a single failed call does not mark the member as unresponsive.
    private static final long HEARD_LATELY_MILLIS = 2_500;

    private static final long HOOKS_KEPT_MILLIS = 60_000;

    private static final Logger log = LoggerFactory.getLogger(ClusterOverview.class);

    private final Node node;
    private final InstantSource clock;
    private final long sinceMillis;
    private final Periodic idle;
    private final HealthWatch watch;

    private final Map<NodeId, Heard> heard = new HashMap<>();
    /// The members whose latest call failed.
    private final Set<NodeId> silent = new HashSet<>();

    /// The members whose latest call timed out instead of failing immediately. This is a subset of `silent`.
    private final Set<NodeId> overdue = new HashSet<>();

    private final StallDetector standstills = new StallDetector();

    private long burstPlaced;
    private long burstChanges;

    private record FailingHooks(List<String> names, long atMillis) {}

    private volatile FailingHooks hooks = new FailingHooks(List.of(), 0);

    private final Object asking = new Object();
    private CompletableFuture<ClusterFacts> latest = new CompletableFuture<>();
    private long latestNanos = System.nanoTime() - 2 * OLD_NANOS;

    /// The latest report of a member.
    ///
    /// @param calmMillis the time when the member was last known to be idle, or the time of its first report
    private record Heard(Wire.NodeReport report, long atMillis, Speed pace, long calmMillis) {
        static boolean isCalm(Wire.NodeReport report) {
            return report.getPending() == 0
                    && !report.getIsFindingMore()
                    && report.getToPlace() == 0
                    && report.getPlacedIndex() >= report.getCommittedIndex();
        }

        Heard next(Wire.NodeReport newer, long nowMillis) {
            long millis = nowMillis - atMillis;
            // Count the member's busy time from its first report that shows pending work. The preceding
            // report, in which the member was idle, may be from long before the work began.
            long calm = isCalm(newer) || isCalm(report) ? nowMillis : calmMillis;
            boolean isSameRun = newer.getStartedMillis() == report.getStartedMillis();
            if (millis <= 0 || !isSameRun) {
                return new Heard(newer, nowMillis, isSameRun ? pace : Speed.NONE, calm);
            }
            return new Heard(
                    newer,
                    nowMillis,
                    new Speed(
                            1000 * Math.max(0, newer.getPlacedIndex() - report.getPlacedIndex()) / millis,
                            1000 * Math.max(0, newer.getPlacedEntries() - report.getPlacedEntries()) / millis),
                    calm);
        }
    }

    public ClusterOverview(Node node, InstantSource clock) {
        this.node = node;
        this.clock = clock;
        this.sinceMillis = clock.millis();
        this.watch = new HealthWatch(node, this);
        this.idle = Periodic.paced("overview", watch::round, node::fail);
        node.serve(PREFIX, this::serve);
        idle.start();
    }

    private Bytes serve(Caller caller, String method, Bytes request) throws IOException {
        if (!method.equals(REPORT)) {
            throw CodedException.unknownCall(method);
        }
        return Messages.encode(ownReport(node.status()));
    }

    private Wire.NodeReport ownReport(NodeStatus status) {
        Wire.NodeReport.Builder report = OwnReport.of(status, failingHooks()).toBuilder();
        node.top().describe().ifPresent(report::setTop);
        return report.mergeFrom(watch.report())
                .setFetchedBytes(node.lines().fetchedBytes())
                .setIsCallingInVain(node.lines().hasRecentCallTimeout())
                .build();
    }

    /// Records the names of the hooks that are failing on this server. The names are forgotten after a minute,
    /// unless this method is called again.
    public void hooksFail(List<String> names) {
        hooks = new FailingHooks(List.copyOf(names), clock.millis());
    }

    private List<String> failingHooks() {
        FailingHooks last = hooks;
        return clock.millis() - last.atMillis() > HOOKS_KEPT_MILLIS ? List.of() : last.names();
    }

    /// Returns the program version that a member named in its latest report. This method makes no network call.
    public synchronized MemberBuild build(NodeId member) {
        Heard last = heard.get(member);
        Wire.NodeReport report = last == null ? Wire.NodeReport.getDefaultInstance() : last.report();
        return MemberBuild.of(member.value(), member.equals(node.id()) ? OwnReport.BUILD : report);
    }

    /// Returns a new set of the members whose latest call timed out. This method waits for no call.
    public synchronized Set<NodeId> silentMembers() {
        watch.pollOnce();
        return new HashSet<>(overdue);
    }

    /// Returns the state of the cluster. The result may come from a cache that is less than a second old.
    ///
    /// @throws CompletionException if this node cannot produce its own report
    public ClusterView view() {
        return ClusterView.of(freshFacts());
    }

    /// Like [#view], but hides the error messages of the members, because these messages may contain file names.
    public ClusterView viewWithoutReasons() {
        return ClusterView.of(freshFacts().withoutReasons());
    }

    ClusterFacts freshFacts() {
        CompletableFuture<ClusterFacts> answer;
        boolean isMine;
        Duration patience;
        synchronized (asking) {
            long ageNanos = System.nanoTime() - latestNanos;
            isMine = ageNanos >= FRESH_NANOS;
            patience = ageNanos > OLD_NANOS ? FIRST_PATIENCE : PATIENCE;
            if (isMine) {
                latest = new CompletableFuture<>();
                latestNanos = System.nanoTime();
            }
            answer = latest;
        }
        if (isMine) {
            try {
                answer.complete(ask(node.members().all(), patience));
            } catch (RuntimeException failed) {
                answer.completeExceptionally(failed);
            } finally {
                // If an Error was thrown, the future is still incomplete. Cancel it, so that the other clients
                // stop waiting.
                answer.cancel(false);
            }
        }
        return answer.join();
    }

    /// Returns the current state of the cluster, or empty if this node is too busy to produce its own report in
    /// time.
    Optional<ClusterFacts> factsInTime() {
        return inTime(this::freshFacts);
    }

    private static Optional<ClusterFacts> inTime(Supplier<ClusterFacts> facts) {
        try {
            return Optional.of(facts.get());
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof TimeoutException) {
                return Optional.empty();
            }
            throw failed;
        }
    }

    /// Like [#factsInTime], but asks no other member.
    Optional<ClusterFacts> ownFacts() {
        return inTime(() -> ask(List.of(), PATIENCE));
    }

    /// Returns the findings of the latest background poll. This method waits for nothing.
    public List<Finding> findings() {
        return watch.findings();
    }

    private ClusterFacts ask(List<Member> members, Duration patience) {
        NodeId self = node.id();
        List<CompletableFuture<Void>> answers = new ArrayList<>();
        for (Member member : members) {
            if (!member.node().equals(self)) {
                CompletableFuture<Void> answer = node.questions()
                        .call(member.node(), REPORT, Bytes.EMPTY, CALL_TIMEOUT)
                        .thenAccept(report -> heard(member.node(), Messages.decode(Wire.NodeReport.parser(), report)));

                CompletableFuture<Void> noted = answer.whenComplete((done, failure) -> {
                    if (failure != null) {
                        failed(member.node(), failure.getCause() instanceof PeerCalls.Silent);
                    }
                });
                answers.add(
                        isAbsentReader(member.node())
                                ? noted.copy().completeOnTimeout(null, PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                                : noted);
            }
        }
        NodeStatus status = node.status();
        heard(self, ownReport(status));
        awaitAll(answers, patience);
        return facts(status);
    }

    private static void awaitAll(List<CompletableFuture<Void>> answers, Duration patience) {
        try {
            Futures.await(CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new)), patience);
        } catch (IOException silent) {
            // This is not an error. The members that did not answer are shown as not responding.
            log.atTrace().log("not all members have answered");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean isAbsentReader(NodeId member) {
        return silent.contains(member) && node.members().isReader(member);
    }

    private synchronized void failed(NodeId member, boolean isOverdue) {
        silent.add(member);
        boolean _ = isOverdue ? overdue.add(member) : overdue.remove(member);
    }

    private synchronized void heard(NodeId member, Wire.NodeReport report) {
        silent.remove(member);
        overdue.remove(member);
        Heard before = heard.get(member);
        long nowMillis = clock.millis();
        heard.put(
                member,
                before == null ? new Heard(report, nowMillis, Speed.NONE, nowMillis) : before.next(report, nowMillis));
    }

    private synchronized ClusterFacts facts(NodeStatus status) {
        long nowMillis = clock.millis();
        List<MemberFacts> members = new ArrayList<>();
        node.members().list().forEach(member -> members.add(facts(member, true, nowMillis)));
        node.members().learners().forEach(member -> members.add(facts(member, false, nowMillis)));
        members.sort(Comparator.comparing(MemberFacts::votes).reversed().thenComparing(MemberFacts::node));
        heard.keySet().retainAll(node.members().all().stream().map(Member::node).toList());
        standstills.keepOnly(members.stream()
                .filter(MemberFacts::isAnswering)
                .map(one -> new NodeId(one.node()))
                .toList());
        long left = members.stream().mapToLong(MemberFacts::left).max().orElse(0);
        if (left == 0) {
            burstPlaced = status.placedEntries();
        }
        burstChanges = left == 0 ? 0 : Math.max(burstChanges, status.placedEntries() - burstPlaced + left);
        return new ClusterFacts(
                status.node(),
                nowMillis,
                node.isWitness() ? serversFolder(members, status) : status.folder(),
                node.isWitness() ? node.read(view -> view.entries()) : status.entries(),
                status.fileBytes(),
                status.conflicts(),
                burstChanges,
                status.misfits(),
                members,
                node.members().witness().map(NodeId::value),
                node.members().readers().stream()
                        .map(reader -> reader.node().value())
                        .collect(Collectors.toSet()),
                status.history().erasing());
    }

    private static String serversFolder(List<MemberFacts> members, NodeStatus witness) {
        return members.stream()
                .filter(member -> member.hasReported() && !member.node().equals(witness.node()))
                .map(member -> member.report().getFolder())
                .findFirst()
                .orElse("");
    }

    private MemberFacts facts(Member member, boolean votes, long nowMillis) {
        Heard last = heard.get(member.node());
        boolean isAnswering =
                last != null && (!silent.contains(member.node()) || nowMillis - last.atMillis() < HEARD_LATELY_MILLIS);
        long heardMillis = last == null ? sinceMillis : last.atMillis();
        for (Heard other : heard.values()) {
            for (Wire.NodeReport.Silence silence : other.report().getSilencesList()) {
                if (silence.getNode().equals(member.node().value())) {
                    heardMillis = Math.max(heardMillis, other.atMillis() - silence.getMillis());
                }
            }
        }
        boolean isSlow = !isAnswering
                && overdue.contains(member.node())
                && ((heardMillis > sinceMillis && nowMillis - heardMillis < HEARD_LATELY_MILLIS)
                        || node.lines().hasAnswered(member.node(), Duration.ofMillis(HEARD_LATELY_MILLIS)));
        long committed = heard.values().stream()
                .mapToLong(one -> one.report().getCommittedIndex())
                .max()
                .orElse(0);
        long stillMillis =
                last == null ? 0 : standstills.stillMillis(member.node(), last.report(), committed, nowMillis);
        return new MemberFacts(
                member.node().value(),
                member.address(),
                votes,
                isAnswering || isSlow,
                heardMillis,
                last == null ? Wire.NodeReport.getDefaultInstance() : last.report(),
                last == null ? Speed.NONE : last.pace(),
                last == null ? 0 : nowMillis - last.calmMillis(),
                new MemberFacts.Motion(isSlow, stillMillis));
    }

    @Override
    public void close() {
        idle.close();
    }
}
