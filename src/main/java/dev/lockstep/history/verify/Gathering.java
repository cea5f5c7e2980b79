package dev.lockstep.history.verify;

import static dev.lockstep.history.verify.Barrier.left;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Implements `lockstep sync --from-all`, the opposite direction of [Barrier]. The command waits until this
/// node's folder has everything that the other members have saved below a path. Thread-safe.
///
/// First, each member that responds within 5 s commits its changes below the path. This node then obtains a read
/// index, which includes these commits. Finally, this node waits until the commits have been written to its
/// folder.
public final class Gathering {
    public static final String COMMITTED = "verify.committed";

    /// How long a member may take to respond before it is skipped. This timeout is longer than for `sync --up`,
    /// because skipping a member that is merely slow would leave that member's files out of this node's folder.
    private static final Duration SIGN_OF_LIFE_MAX = Duration.ofSeconds(5);
    /// The same for a member that is known to be silent, in case it has just come back.
    private static final Duration SILENT_MAX = Duration.ofMillis(200);
    /// The grace period after the deadline. A member may itself wait until the deadline, and its answer then
    /// needs time to arrive.
    private static final Duration ANSWER_MAX = Duration.ofSeconds(3);
    private static final Duration CALL_AGAIN = Duration.ofMillis(250);
    private static final HexFormat HEX = HexFormat.of();

    private final NodeId self;
    private final Folder folder;
    private final PeerQuestions questions;

    /// The operations that run on this node. Each waiting method returns an empty list on success. After a
    /// timeout, the method returns one message for each cause.
    public interface Folder {
        List<String> awaitCommitted(RelativePath top, boolean rescan, long deadline) throws InterruptedException;

        long readIndex(long deadline) throws IOException, InterruptedException;

        List<String> awaitArrived(RelativePath top, long logIndex, long deadline) throws InterruptedException;
    }

    private record Order(RelativePath top, boolean rescan, long deadline) {
        static Order decode(Bytes request) {
            String[] words = request.toUtf8().split(" ", 3);
            return new Order(
                    RelativePath.of(Bytes.wrap(HEX.parseHex(words[2]))),
                    Boolean.parseBoolean(words[1]),
                    System.nanoTime()
                            + Duration.ofMillis(Long.parseLong(words[0])).toNanos());
        }

        Bytes encode() {
            return Bytes.utf8(left(deadline).toMillis() + " " + rescan + " "
                    + HEX.formatHex(top.toBytes().unsafeArray()));
        }
    }

    Gathering(NodeId self, Folder folder, PeerQuestions questions) {
        this.self = self;
        this.folder = folder;
        this.questions = questions;
    }

    /// @param rescan whether each member scans its whole folder first, to find changes that caused no events
    /// @param timeout how long to wait. The time needed to find out which members respond is not included
    public GatherReport gather(RelativePath top, boolean rescan, Duration timeout) throws InterruptedException {
        return gather(top, rescan, answering(Set.of()), timeout, true);
    }

    /// Gathers without a rescan, and hardly waits for the members that are known to be silent.
    public GatherReport gather(RelativePath top, Set<NodeId> silent, Duration timeout) throws InterruptedException {
        return gather(top, false, answering(silent), timeout, true);
    }

    /// Like [#gather], but does not wait until the commits are in this node's folder, where they may not fit.
    public GatherReport commitEverywhere(RelativePath top, boolean rescan, Duration timeout)
            throws InterruptedException {
        return gather(top, rescan, answering(Set.of()), timeout, false);
    }

    private Set<NodeId> answering(Set<NodeId> silent) throws InterruptedException {
        long begunNanos = System.nanoTime();
        Set<NodeId> answering = new TreeSet<>();
        for (var ping : questions
                .askAll(Barrier.PLACED, Barrier.SIGN_OF_LIFE, SIGN_OF_LIFE_MAX)
                .entrySet()) {
            Duration timeout = silent.contains(ping.getKey()) ? SILENT_MAX : SIGN_OF_LIFE_MAX.plus(ANSWER_MAX);
            Futures.tryAwait(ping.getValue(), left(begunNanos + timeout.toNanos()))
                    .ifPresent(_ -> answering.add(ping.getKey()));
        }
        return answering;
    }

    private GatherReport gather(
            RelativePath top, boolean rescan, Set<NodeId> answering, Duration timeout, boolean awaitsArrival)
            throws InterruptedException {
        Set<NodeId> absent = new TreeSet<>(questions.addressees());
        absent.removeIf(member -> member.equals(self) || answering.contains(member));
        Order order = new Order(top, rescan, System.nanoTime() + timeout.toNanos());
        Map<NodeId, CompletableFuture<Bytes>> asked = new TreeMap<>();
        answering.forEach(peer -> asked.put(peer, ask(peer, order)));
        List<String> unsettled = new ArrayList<>(folder.awaitCommitted(top, rescan, order.deadline()));
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one : asked.entrySet()) {
            unsettled.addAll(answer(one.getKey(), one.getValue(), order));
        }
        long logIndex = -1;
        if (unsettled.isEmpty()) {
            try {
                logIndex = folder.readIndex(order.deadline());
                if (awaitsArrival) {
                    unsettled.addAll(folder.awaitArrived(top, logIndex, order.deadline()));
                }
            } catch (IOException noMajority) {
                unsettled.add(String.valueOf(noMajority.getMessage()));
            }
        }
        return new GatherReport(
                unsettled.isEmpty(),
                logIndex,
                unsettled,
                absent.stream().map(NodeId::value).toList(),
                List.of());
    }

    /// Waits until this node has committed its own changes at and below a path.
    ///
    /// @return an empty list on success, and otherwise one message for each cause
    public List<String> commitHere(RelativePath top, Duration timeout) throws InterruptedException {
        return folder.awaitCommitted(top, false, System.nanoTime() + timeout.toNanos());
    }

    public Bytes committed(Bytes request) throws InterruptedException {
        Order order = Order.decode(request);
        return Bytes.utf8(String.join("\n", folder.awaitCommitted(order.top(), order.rescan(), order.deadline())));
    }

    private CompletableFuture<Bytes> ask(NodeId peer, Order order) {
        return questions.call(
                peer, COMMITTED, order.encode(), left(order.deadline()).plus(ANSWER_MAX));
    }

    /// Waits for the answer of a member. The member has responded before and may have uncommitted changes. A
    /// failed call is therefore retried until the deadline, in case the member is restarting.
    private List<String> answer(NodeId peer, CompletableFuture<Bytes> first, Order order) throws InterruptedException {
        for (CompletableFuture<Bytes> answer = first; ; answer = ask(peer, order)) {
            try {
                return Futures.await(answer, left(order.deadline()).plus(ANSWER_MAX))
                        .toUtf8()
                        .lines()
                        .toList();
            } catch (IOException failed) {
                if (!pause(order.deadline())) {
                    return List.of(peer + " has stopped answering: " + failed.getMessage());
                }
            }
        }
    }

    /// Sleeps before the next attempt, or returns false immediately if the deadline has passed.
    private static boolean pause(long deadline) throws InterruptedException {
        if (System.nanoTime() - deadline >= 0) {
            return false;
        }
        Thread.sleep(CALL_AGAIN);
        return true;
    }
}
