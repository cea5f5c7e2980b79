package dev.lockstep.history.verify;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.replication.replica.AwaitedPaths;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.replication.watch.FolderWatch;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Implements `lockstep sync`, which waits until the changes made in this folder are committed, and optionally
/// until other nodes have written them to their folders. [Gathering] waits in the opposite direction.
/// Thread-safe.
///
/// 1. The pending file system events are drained. `LocalBarriers` in the control loop then waits until all
///    reported paths are scanned, and until the cluster has applied the resulting changes. Files that are still
///    open are read immediately.
/// 2. This node obtains a read index from the leader. That index includes the commits from step 1.
/// 3. Depending on the [Reach], each member waits until its folder has reached that index. A member that does not
///    respond within 2 s is listed as absent and is skipped. With `--all`, only readers are skipped in this way.
///    A server that is still joining is listed, but not asked.
///
/// A file that changes faster than it can be read is listed, and the sync still succeeds for the other files. The
/// sync fails if a file is unreadable, or if the node has halted deletions. A member may be unable to write an
/// entry, for example because its disk is full or the file is open for writing. In that case `--all` fails at the
/// timeout, whereas `--up` lists the entry and succeeds.
public final class Barrier {
    public static final String PLACED = "verify.placed";
    /// A [#PLACED] request for log index 0, which every member can answer immediately. It serves as a ping.
    static final Bytes SIGN_OF_LIFE = Bytes.utf8("0 0");

    private static final int PATHS_OF_MANY = 3;
    private static final Duration ASK_AGAIN = Duration.ofMillis(50);
    private static final long CALL_AGAIN_MILLIS = 250;
    private static final Duration SIGN_OF_LIFE_MAX = Duration.ofSeconds(2);
    /// An optional flag at the end of a [#PLACED] request. With the flag, the peer does not wait for entries that
    /// it cannot write to its folder. Instead, the answer lists the path and the reason for each such entry.
    private static final String LISTING = "listing";

    private final NodeId self;
    private final Consensus consensus;
    private final FolderReplica replica;
    private final FolderWatch watcher;
    private final PeerQuestions questions;
    private final Predicate<NodeId> isReader;

    /// Specifies which members must have written the changes to their folders.
    public enum Reach {
        NONE,
        /// `--up`: the members that respond. Entries that a member cannot write to its disk are not waited for.
        ANSWERING,
        /// `--all`: every server, and the readers that respond.
        ALL
    }

    /// @param questions sends requests to all members that have a folder, which are the servers and the readers
    public Barrier(
            NodeId self,
            Consensus consensus,
            FolderReplica replica,
            FolderWatch watcher,
            PeerQuestions questions,
            Predicate<NodeId> isReader) {
        this.self = self;
        this.consensus = consensus;
        this.replica = replica;
        this.watcher = watcher;
        this.questions = questions;
        this.isReader = isReader;
    }

    public NodeId self() {
        return self;
    }

    FolderReplica replica() {
        return replica;
    }

    FolderWatch watcher() {
        return watcher;
    }

    /// Waits until all changes that were made in this node's folder before the call are committed. Also waits
    /// until the members that `reach` selects have written these changes to their folders.
    ///
    /// @param rescan whether to scan the whole folder first, to find changes whose events were lost
    public SyncReport sync(Reach reach, boolean rescan, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            Futures.await(watcher.drain(), left(deadline));
            ReplicaStatus status =
                    await(replica.barrier(rescan || !watcher.state().isOk()), left(deadline));
            long logIndex = readIndex(deadline);
            List<String> unsettled = new ArrayList<>();
            status.unreadable().forEach(problem -> unsettled.add(problem.path() + ": " + problem.reason()));
            if (status.deletionsHalted() != null) {
                unsettled.add("deletions: " + status.deletionsHalted());
            }
            List<NodeId> asked = questions.addressees();
            Set<NodeId> absent = absent(reach);
            List<SyncReport.Unplaced> unplaced = new ArrayList<>();
            if (reach != Reach.NONE) {
                boolean isListing = reach == Reach.ANSWERING;
                awaitPeers(questions, logIndex, isListing, absent, deadline, unsettled, unplaced);
                Bytes own = placed(request(logIndex, isListing, deadline));
                take(self, own, unsettled, unplaced);
            }
            return new SyncReport(
                    unsettled.isEmpty(),
                    logIndex,
                    unsettled,
                    absent.stream().map(NodeId::value).toList(),
                    unplaced,
                    reach == Reach.NONE ? List.of() : joining(self, consensus.members(), asked),
                    PathProblem.of(status.changing()));
        } catch (IOException failure) {
            List<String> unsettled = new ArrayList<>(List.of(String.valueOf(failure.getMessage())));
            ReplicaStatus status = replica.status().join();
            status.noRoom().forEach(problem -> unsettled.add(problem.path() + ": " + problem.reason()));
            if (status.isFindingMore()
                    || status.pending() > status.pendingPaths().size()) {
                unsettled.add((status.isFindingMore() ? "at least " : "") + status.pending() + " changes are left");
            }
            status.pendingPaths().stream()
                    .limit(status.pending() > status.pendingPaths().size() ? PATHS_OF_MANY : Long.MAX_VALUE)
                    .forEach(path -> unsettled.add("pending: " + path));
            return new SyncReport(
                    false, -1, unsettled, List.of(), List.of(), List.of(), PathProblem.of(status.changing()));
        }
    }

    /// Scans this node's whole folder, without waiting for other nodes.
    ///
    /// @return false if the scan has not finished in time
    boolean scan(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        return awaitOrCancel(watcher.drain().copy(), deadline) && awaitOrCancel(replica.scan(), deadline);
    }

    /// Returns the servers that `lockstep sync` did not wait for, because they were still joining the cluster.
    /// This includes a server that became a voter during the sync.
    static List<String> joining(NodeId self, MemberList members, List<NodeId> asked) {
        return members.all().stream()
                .filter(member -> !members.witness().equals(Optional.of(member)))
                .map(Member::node)
                .filter(node -> !node.equals(self) && !asked.contains(node))
                .map(NodeId::value)
                .sorted()
                .toList();
    }

    /// Waits until the control loop has answered a request. After a timeout or an interrupt, the request is
    /// cancelled so that the control loop discards it.
    private static <T extends @Nullable Object> T await(CompletableFuture<T> request, Duration timeout)
            throws IOException, InterruptedException {
        try {
            return Futures.await(request, timeout);
        } finally {
            request.cancel(false);
        }
    }

    private static boolean awaitOrCancel(CompletableFuture<Void> step, long deadline) throws InterruptedException {
        try {
            await(step, left(deadline));
            return true;
        } catch (IOException late) {
            return false;
        }
    }

    /// Returns the implementation of `lockstep sync --from-all`, which waits for the changes of the other
    /// members.
    public Gathering gathering() {
        return new Gathering(self, new OwnFolder(), questions);
    }

    private final class OwnFolder implements Gathering.Folder {
        @Override
        public List<String> awaitCommitted(RelativePath top, boolean rescan, long deadline)
                throws InterruptedException {
            try {
                Futures.await(watcher.drain(), left(deadline));
                boolean isScanNeeded = rescan || !watcher.state().isOk();
                return lines("committed", await(replica.barrier(top, isScanNeeded), left(deadline)));
            } catch (IOException late) {
                List<String> lines = lines("committed", replica.uncommitted(top).join());
                return lines.isEmpty() ? List.of(self + " is still scanning its folder") : lines;
            }
        }

        @Override
        public long readIndex(long deadline) throws IOException, InterruptedException {
            return Barrier.this.readIndex(deadline);
        }

        @Override
        public List<String> awaitArrived(RelativePath top, long logIndex, long deadline) throws InterruptedException {
            if (awaitOrCancel(replica.arrived(top, logIndex), deadline)) {
                return List.of();
            }
            List<String> lines =
                    lines("written", replica.unplaced(top, logIndex).join());
            return lines.isEmpty() ? List.of(self + " is still catching up to log index " + logIndex) : lines;
        }

        private List<String> lines(String verb, AwaitedPaths arrears) {
            String start = self + " has not " + verb + " ";
            List<String> lines = new ArrayList<>();
            for (Problem one : arrears.some()) {
                lines.add(start
                        + one.path()
                        + one.reason().lines().findFirst().map(": "::concat).orElse(""));
            }
            if (arrears.count() > lines.size()) {
                lines.add(start + (arrears.count() - lines.size()) + " more");
            }
            return lines;
        }
    }

    /// Obtains the leader's commit index (a Raft read index), and retries until a leader answers. There is no
    /// leader just after a start or during an election.
    private long readIndex(long deadline) throws IOException, InterruptedException {
        try {
            return Polling.every(ASK_AGAIN)
                    .atMost(left(deadline))
                    .retry(() -> Futures.await(consensus.readIndex(), left(deadline)));
        } catch (IOException unanswered) {
            throw new IOException("no majority of the nodes answers", unanswered);
        }
    }

    static Duration left(long deadline) {
        return Duration.ofNanos(Math.max(1_000_000, deadline - System.nanoTime()));
    }

    /// Returns the other members that `lockstep sync` skips because they do not respond.
    private Set<NodeId> absent(Reach reach) throws InterruptedException {
        Set<NodeId> absent = new TreeSet<>(questions.addressees());
        absent.removeIf(
                peer -> peer.equals(self) || reach == Reach.NONE || (reach == Reach.ALL && !isReader.test(peer)));
        if (!absent.isEmpty()) {
            absent.removeAll(
                    questions.answers(PLACED, SIGN_OF_LIFE, SIGN_OF_LIFE_MAX).keySet());
        }
        return absent;
    }

    private static Bytes request(long logIndex, boolean isListing, long deadline) {
        return Bytes.utf8(logIndex + " " + left(deadline).toMillis() + (isListing ? " " + LISTING : ""));
    }

    /// Waits until the other members have written all commits up to `logIndex` to their folders.
    ///
    /// @param absent the members that receive the request, but whose answers are not waited for
    /// @param unsettled receives a message for each member that is still missing commits at the deadline
    /// @param unplaced receives the entries that the sync skipped because a member cannot write them to its
    ///     folder
    static void awaitPeers(
            PeerQuestions questions,
            long logIndex,
            boolean isListing,
            Set<NodeId> absent,
            long deadline,
            List<String> unsettled,
            List<SyncReport.Unplaced> unplaced)
            throws InterruptedException {
        Map<NodeId, CompletableFuture<Bytes>> asked = questions.askAll(
                PLACED, request(logIndex, isListing, deadline), left(deadline).plusSeconds(1));
        asked.keySet().removeAll(absent);
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one : asked.entrySet()) {
            try {
                Bytes answer = answer(questions, one.getKey(), one.getValue(), logIndex, isListing, deadline);
                take(one.getKey(), answer, unsettled, unplaced);
            } catch (IOException unreachable) {
                unsettled.add(one.getKey() + " cannot be reached: " + unreachable.getMessage());
            }
        }
    }

    private static void take(NodeId node, Bytes answer, List<String> unsettled, List<SyncReport.Unplaced> unplaced) {
        List<String> lines = answer.toUtf8().lines().toList();
        if (!lines.isEmpty() && !lines.getFirst().isEmpty()) {
            unsettled.add(lines.getFirst());
        }
        for (String line : lines.subList(Math.min(1, lines.size()), lines.size())) {
            String[] words = line.split("\t", 2);
            unplaced.add(new SyncReport.Unplaced(node.value(), words[0], words[words.length - 1]));
        }
    }

    /// Waits for the answer of a member. An unreachable member is called again until the deadline, because the
    /// member may be starting.
    private static Bytes answer(
            PeerQuestions questions,
            NodeId peer,
            CompletableFuture<Bytes> first,
            long logIndex,
            boolean isListing,
            long deadline)
            throws IOException, InterruptedException {
        CompletableFuture<Bytes> answer = first;
        while (true) {
            try {
                return Futures.await(answer, left(deadline).plusSeconds(1));
            } catch (IOException unreachable) {
                if (left(deadline).toMillis() <= CALL_AGAIN_MILLIS) {
                    throw unreachable;
                }
                Thread.sleep(CALL_AGAIN_MILLIS);
                answer = questions.call(
                        peer,
                        PLACED,
                        request(logIndex, isListing, deadline),
                        left(deadline).plusSeconds(1));
            }
        }
    }

    public Bytes placed(Bytes request) throws InterruptedException {
        String[] words = request.toUtf8().split(" ");
        long logIndex = Long.parseLong(words[0]);
        Duration timeout = Duration.ofMillis(Long.parseLong(words[1]));
        if (words.length < 3 || !words[2].equals(LISTING)) {
            return Bytes.utf8(awaitPlaced(logIndex, timeout).orElse(""));
        }
        PlacedResult placement = awaitPlaceable(logIndex, Set.of(), timeout);
        StringBuilder answer = new StringBuilder(placement.late().orElse(""));
        placement
                .unplaced()
                .forEach(one -> answer.append('\n')
                        .append(one.path())
                        .append('\t')
                        .append(one.reason().lines().findFirst().orElse("")));
        return Bytes.utf8(answer.toString());
    }

    /// Waits until all commits up to `logIndex` have been written to this node's folder. This method also waits
    /// for entries that the node currently cannot write.
    ///
    /// @return the reason why commits are still missing at the timeout, or empty if all commits have been written
    public Optional<String> awaitPlaced(long logIndex, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        PlacedResult placement = Polling.every(ASK_AGAIN)
                .atMost(timeout)
                .poll(
                        () -> awaitPlaceable(logIndex, Set.of(), left(deadline)),
                        one -> one.late().isPresent() || one.unplaced().isEmpty());
        return placement
                .late()
                .or(() -> placement.unplaced().stream()
                        .findFirst()
                        .map(first -> self + " cannot write " + first.path() + " to its folder: " + first.reason()));
    }

    /// Waits until all commits up to `logIndex` have been written to this node's folder. Entries that this node
    /// cannot write are skipped.
    ///
    /// @param entries the entries whose commits are waited for; an empty set means all entries
    public PlacedResult awaitPlaceable(long logIndex, Set<EntryId> entries, Duration timeout)
            throws InterruptedException {
        try {
            return new PlacedResult(Optional.empty(), await(replica.placed(logIndex, entries), timeout));
        } catch (IOException late) {
            ReplicaStatus status = replica.status().join();
            return new PlacedResult(
                    status.placedIndex() >= logIndex ? Optional.empty() : Optional.of(late(status, logIndex)),
                    List.of());
        }
    }

    private String late(ReplicaStatus status, long logIndex) {
        return self + " has updated its folder only up to log index " + status.placedIndex() + " of " + logIndex
                + status.unplaceable().stream()
                        .findFirst()
                        .map(problem -> ": " + problem.path() + ": " + problem.reason())
                        .orElse("");
    }
}
