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

/// Implements `lockstep sync --from-all`, the opposite direction of [Barrier]. It waits until this folder has
/// everything that the other members have saved below a path. Thread-safe.
///
/// First, each member that responds within 5 s commits its changes below the path. This node then obtains a read
/// index, which includes these commits, and waits until it has written them to its folder.
public final class Gathering {
    public static final String COMMITTED = "verify.committed";

    /// How long a member may take to respond before it counts as absent. This is longer than for `sync --up`,
    /// because the files of a slow member that counts as absent would be missing from the result.
    private static final Duration SIGN_OF_LIFE_MAX = Duration.ofSeconds(5);
    /// The extra time for receiving the answer of a member that has waited until the deadline.
    private static final Duration ANSWER_MAX = Duration.ofSeconds(3);
    private static final Duration CALL_AGAIN = Duration.ofMillis(250);
    private static final HexFormat HEX = HexFormat.of();

    private final NodeId self;
    private final Folder folder;
    private final PeerQuestions questions;

    /// The steps that run on this node. A method that waits returns an empty list on success, or one message for
    /// each reason why it did not finish by the deadline.
    interface Folder {
        List<String> awaitCommitted(RelativePath top, boolean rescan, long deadline) throws InterruptedException;

        long readIndex(long deadline) throws IOException, InterruptedException;

        List<String> awaitArrived(RelativePath top, long logIndex, long deadline) throws InterruptedException;
    }

    /// @param questions sends requests to all members that have a folder, which are the servers and the readers
    Gathering(NodeId self, Folder folder, PeerQuestions questions) {
        this.self = self;
        this.folder = folder;
        this.questions = questions;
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

    /// @param rescan whether each member scans its whole folder first, to find changes that caused no events
    /// @param timeout how long to wait, starting when it is known which members respond
    public GatherReport gather(RelativePath top, boolean rescan, Duration timeout) throws InterruptedException {
        Set<NodeId> answering = questions
                .answers(Barrier.PLACED, Barrier.SIGN_OF_LIFE, SIGN_OF_LIFE_MAX)
                .keySet();
        Set<NodeId> absent = new TreeSet<>(questions.addressees());
        absent.removeIf(member -> member.equals(self) || answering.contains(member));

        Order order = new Order(top, rescan, System.nanoTime() + timeout.toNanos());
        Map<NodeId, CompletableFuture<Bytes>> asked = new TreeMap<>();
        answering.forEach(peer -> asked.put(peer, ask(peer, order)));
        List<String> unsettled = new ArrayList<>(folder.awaitCommitted(top, rescan, order.deadline()));
        List<String> older = new ArrayList<>();
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one : asked.entrySet()) {
            unsettled.addAll(answer(one.getKey(), one.getValue(), order, older));
        }

        long logIndex = -1;
        if (unsettled.isEmpty()) {
            try {
                logIndex = folder.readIndex(order.deadline());
                unsettled.addAll(folder.awaitArrived(top, logIndex, order.deadline()));
            } catch (IOException noMajority) {
                unsettled.add(String.valueOf(noMajority.getMessage()));
            }
        }
        return new GatherReport(
                unsettled.isEmpty(),
                logIndex,
                unsettled,
                absent.stream().map(NodeId::value).toList(),
                older);
    }

    /// Answers a [#COMMITTED] request from a peer.
    public Bytes committed(Bytes request) throws InterruptedException {
        Order order = Order.decode(request);
        return Bytes.utf8(String.join("\n", folder.awaitCommitted(order.top(), order.rescan(), order.deadline())));
    }

    private CompletableFuture<Bytes> ask(NodeId peer, Order order) {
        return questions.call(
                peer, COMMITTED, order.encode(), left(order.deadline()).plus(ANSWER_MAX));
    }

    /// Waits for the answer of a member. A member that has responded once may have changes, so a failed call is
    /// retried until the deadline in case the member is restarting.
    ///
    /// @param older receives the name of the member if its version does not support the request
    private List<String> answer(NodeId peer, CompletableFuture<Bytes> first, Order order, List<String> older)
            throws InterruptedException {
        for (CompletableFuture<Bytes> answer = first; ; answer = ask(peer, order)) {
            try {
                return Futures.await(answer, left(order.deadline()).plus(ANSWER_MAX))
                        .toUtf8()
                        .lines()
                        .toList();
            } catch (IOException failed) {
                if (String.valueOf(failed.getMessage()).contains("no such call: " + COMMITTED)) {
                    older.add(peer.value());
                    return awaitIdle(peer, order.deadline());
                }
                if (!pause(order.deadline())) {
                    return List.of(silent(peer, failed));
                }
            }
        }
    }

    /// Waits until a member with an older version has committed all its changes. Such a member reports only the
    /// number of uncommitted changes in its whole folder. It has to report zero twice in a row, because the first
    /// report may precede the events of the last write.
    private List<String> awaitIdle(NodeId peer, long deadline) throws InterruptedException {
        String waiting = peer + " runs an older build, which takes longer to check: use a longer timeout";
        boolean wasIdle = false;
        do {
            boolean isIdle = false;
            try {
                isIdle = questions.hasCommittedAll(peer, ANSWER_MAX);
                if (!isIdle) {
                    waiting = peer + " runs an older build, and has uncommitted changes somewhere in its folder";
                }
            } catch (IOException failed) {
                waiting = silent(peer, failed);
            }
            if (isIdle && wasIdle) {
                return List.of();
            }
            wasIdle = isIdle;
        } while (pause(deadline));
        return List.of(waiting);
    }

    private static String silent(NodeId peer, IOException failure) {
        return peer + " has stopped answering: " + failure.getMessage();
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
