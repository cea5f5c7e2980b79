package dev.lockstep.interfaces.overview;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.status.Finding;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends server-sent events to subscribers. Each second, the stream sends at most two messages with file changes,
/// one message with the number of entries that each node has written, and one message with the state of the
/// cluster. The stream stops a minute after the last subscriber has disconnected. Thread-safe.
public final class EventStream implements AutoCloseable {
    private static final Duration COMMITS_EVERY = Duration.ofMillis(500);
    private static final Duration CLUSTER_EVERY = Duration.ofSeconds(1);
    /// The maximum interval between two messages with the cluster state. These messages also serve as a
    /// keepalive.
    private static final long CLUSTER_EVERY_NANOS = Duration.ofSeconds(15).toNanos();
    /// How long the stream runs without subscribers, so that a subscriber that reconnects misses no events.
    private static final long LINGER_NANOS = Duration.ofMinutes(1).toNanos();

    private static final int SUBSCRIBERS_MAX = 256;
    /// The number of queued messages at which a slow subscriber is disconnected.
    private static final int WAITING_MAX = 64;

    private static final int REMEMBERED_MAX = 64;

    private final ClusterOverview overview;
    private final CommitFeed feed;
    private final Trends trends;
    private final Consumer<Throwable> failed;

    private final List<Subscription> subscriptions = new ArrayList<>();
    private final Deque<Message> remembered = new ArrayDeque<>();
    /// The replay buffer `remembered` contains all commits after this log index.
    private long rememberedAfter;
    private long lastIndex;
    private long leftNanos;
    /// Incremented each time the stream starts. A thread from an earlier start sees the new number and exits.
    private int run;
    private List<Periodic> loops = List.of();
    private boolean isRunning;
    private boolean isClosed;

    // Only the thread that sends the cluster state uses the following fields.
    private @Nullable Gist sentGist;
    private long sentNanos;
    private long sentChanges;
    private Map<String, Long> placedBefore = Map.of();

    /// One server-sent event.
    ///
    /// @param id the log index of the last commit that this message or an earlier message has reported
    /// @param forGuests supplies the data for users who may not see all files, or null if these users do not get
    ///     the message
    public record Message(
            long id, String event, Object data, @Nullable Supplier<Object> forGuests) {}

    /// The fields of the cluster state that are compared to decide whether a new message is needed. Counters that
    /// change constantly are omitted.
    private record Gist(
            List<String> findings,
            String kind,
            String tone,
            @Nullable Long done,
            List<String> tones,
            List<LargeTransfer> transfers,
            long conflicts) {
        static Gist of(ClusterView view) {
            Verdict verdict = view.verdict();
            return new Gist(
                    view.findings().stream().map(Finding::key).toList(),
                    verdict.kind(),
                    verdict.tone(),
                    verdict.done(),
                    view.nodes().stream().map(ClusterView.Row::tone).toList(),
                    view.transfers(),
                    view.conflicts());
        }
    }

    /// The message queue of one subscriber. The subscriber must close the subscription when it is done.
    public final class Subscription implements AutoCloseable {
        private final BlockingQueue<Message> waiting = new LinkedBlockingQueue<>(REMEMBERED_MAX + WAITING_MAX);
        private volatile boolean isEnded;

        private boolean offer(Message message) {
            isEnded = isEnded || !waiting.offer(message);
            return !isEnded;
        }

        /// Waits for the next message.
        ///
        /// @return null if the subscriber was too slow or the stream has ended
        public @Nullable Message next() throws InterruptedException {
            while (!isEnded) {
                Message message = waiting.poll(1, TimeUnit.SECONDS);
                if (message != null) {
                    return message;
                }
            }
            return null;
        }

        @Override
        public void close() {
            leave(this);
        }
    }

    public EventStream(Node node, ClusterOverview overview, Trends trends) {
        this.trends = trends;
        this.overview = overview;
        this.feed = new CommitFeed(node);
        this.failed = node::fail;
    }

    /// Adds a subscriber.
    ///
    /// @param after the id of the last message that the subscriber received. If all changes since that message
    ///     are still buffered, the subscriber gets these changes. Otherwise the subscriber gets the cluster state
    ///     and all buffered changes.
    /// @return the subscription, or null if there are too many subscribers or the stream is closed
    public @Nullable Subscription subscribe(OptionalLong after) {
        Subscription subscription = new Subscription();
        ClusterFacts facts = overview.freshFacts();
        synchronized (this) {
            if (isClosed || subscriptions.size() == SUBSCRIBERS_MAX) {
                return null;
            }
            if (!isRunning) {
                start();
            }
            if (after.isPresent() && after.getAsLong() >= rememberedAfter) {
                remembered.stream()
                        .filter(message -> message.id() > after.getAsLong())
                        .forEach(subscription::offer);
            } else {
                subscription.offer(state(facts));
                remembered.forEach(subscription::offer);
            }
            if (!trends.lastMinute().isEmpty()) {
                subscription.offer(pulse(facts.nowMillis(), Map.of()));
            }
            subscriptions.add(subscription);
        }
        return subscription;
    }

    private synchronized void leave(Subscription subscription) {
        subscriptions.remove(subscription);
        leftNanos = System.nanoTime();
    }

    private void start() {
        isRunning = true;
        int thisRun = ++run;
        remembered.clear();
        // The first pulse must not count what was written while nobody was subscribed.
        placedBefore = Map.of();
        lastIndex = feed.turnOn();
        rememberedAfter = lastIndex;
        loops = List.of(
                loop("events-commits", thisRun, COMMITS_EVERY, this::sendCommits),
                loop(
                        "events-cluster",
                        thisRun,
                        CLUSTER_EVERY,
                        () -> overview.factsInTime().ifPresent(this::sendCluster)));
        loops.forEach(Periodic::start);
    }

    private Periodic loop(String name, int thisRun, Duration every, Runnable work) {
        Periodic.Round round = () -> {
            if (!shouldContinue(thisRun)) {
                return Optional.empty();
            }
            work.run();
            return Optional.of(every);
        };
        return Periodic.paced(name, round, failed);
    }

    private synchronized boolean shouldContinue(int thisRun) {
        boolean isLeft = subscriptions.isEmpty() && System.nanoTime() - leftNanos > LINGER_NANOS;
        if (isRunning && isLeft) {
            isRunning = false;
            feed.turnOff();
        }
        return isRunning && run == thisRun;
    }

    // --- messages ---

    /// The data of a `commits` event.
    ///
    /// @param index the log index of the last commit that is included
    private record Commits(long index, List<Activity.Line> changes) {}

    /// @param lastMinute the number of committed changes in each second of the last minute
    private record Pulse(long second, Map<String, Long> placed, Map<Long, Long> lastMinute) {}

    private Message pulse(long nowMillis, Map<String, Long> placed) {
        Pulse pulse = new Pulse(TimeUnit.MILLISECONDS.toSeconds(nowMillis), placed, trends.lastMinute());
        return new Message(lastIndex, "pulse", pulse, () -> pulse);
    }

    private void sendCommits() {
        CommitFeed.Taken taken = feed.take();
        List<Activity.Line> lines = Activity.lines(taken.happenings());
        synchronized (this) {
            lastIndex = Math.max(lastIndex, taken.lastIndex());
            if (lines.isEmpty()) {
                return;
            }
            Message message = new Message(lastIndex, "commits", new Commits(lastIndex, lines), null);
            remembered.addLast(message);
            if (remembered.size() > REMEMBERED_MAX) {
                rememberedAfter = remembered.removeFirst().id();
            }
            sendAll(message);
        }
    }

    private void sendCluster(ClusterFacts facts) {
        ClusterView view = ClusterView.of(facts);
        Map<String, Long> placed = placed(view);
        Gist gist = Gist.of(view);
        boolean isNews = !gist.equals(sentGist) || System.nanoTime() - sentNanos > CLUSTER_EVERY_NANOS;
        synchronized (this) {
            if (!placed.isEmpty() || trends.changes() != sentChanges) {
                sentChanges = trends.changes();
                sendAll(pulse(view.now(), placed));
            }
            if (isNews) {
                sentGist = gist;
                sentNanos = System.nanoTime();
                sendAll(state(facts));
            }
        }
    }

    /// Returns how many entries each node has written to its folder since the last call. Idle nodes are omitted.
    private Map<String, Long> placed(ClusterView view) {
        Map<String, Long> now = new TreeMap<>();
        Map<String, Long> placed = new TreeMap<>();
        for (ClusterView.Row node : view.nodes()) {
            if (node.placedEntries() != null) {
                now.put(node.node(), node.placedEntries());
                long more = node.placedEntries() - placedBefore.getOrDefault(node.node(), node.placedEntries());
                if (more > 0) {
                    placed.put(node.node(), more);
                }
            }
        }
        placedBefore = now;
        return placed;
    }

    private Message state(ClusterFacts facts) {
        return new Message(lastIndex, "cluster", ClusterView.of(facts), () -> ClusterView.of(facts.withoutReasons()));
    }

    private void sendAll(Message message) {
        subscriptions.removeIf(subscription -> !subscription.offer(message));
    }

    @Override
    public void close() {
        List<Periodic> running;
        synchronized (this) {
            isClosed = true;
            subscriptions.forEach(subscription -> subscription.isEnded = true);
            running = loops;
        }
        running.forEach(Periodic::close);
    }
}
