package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Durations of the stages of edits on this node since its start. Thread-safe, except [Stage#ended] and [#of],
/// which belong to the control loop.
public final class StageTimes {
    /// Upper bounds of the buckets.
    private static final List<Double> SECONDS = List.of(
            0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 60.0, Double.POSITIVE_INFINITY);

    private static final double NANOS = 1e9;
    private static final int RECENT_MAX = 6144;

    /// From the closing of a file by a program until it is read.
    public final Stage read = new Stage("read");
    /// From then until it is proposed: a large file is read and copied to a majority, and any file waits for its turn.
    private final Stage queued = new Stage("queued");

    /// From the proposal of a change until its outcome is known.
    public final Stage agreed = new Stage("agreed");
    /// From the commit of another node's change until it is in the folder.
    public final Stage placed = new Stage("placed");

    private final LongSupplier clock;
    private final LongestTask longestTask;
    private final Deque<Recent> recent = new ArrayDeque<>();

    /// When the undecided changes were proposed.
    private final Map<Inode, Long> proposedNanos = new HashMap<>();

    /// @param path evaluated only on request; null if the file is gone
    private record Recent(Supplier<@Nullable RelativePath> path, String stage, long endedNanos, long tookNanos) {}

    /// A stage of a recent edit.
    public record Passed(String stage, long agoNanos, long tookNanos) {}

    /// Histogram of one stage.
    ///
    /// @param upToSeconds upper bound of each bucket, infinity last
    /// @param counts      edits in each bucket
    public record Times(String stage, List<Double> upToSeconds, List<Long> counts, double sumSeconds) {}

    public StageTimes(LongSupplier clock) {
        this.clock = clock;
        this.longestTask = new LongestTask(clock);
    }

    public LongestTask longestTask() {
        return longestTask;
    }

    public long nowNanos() {
        return clock.getAsLong();
    }

    public List<Times> all() {
        return Arrays.asList(read.times(), queued.times(), agreed.times(), placed.times());
    }

    /// A closed file is proposed.
    public void proposed(Inode file, RelativePath path, long queuedNanos) {
        queued.ended(() -> path, queuedNanos);
        proposedNanos.put(file, clock.getAsLong());
    }

    /// When the change of a file was proposed, which may be long before it is sent.
    public long takeProposed(Inode file, long sentNanos) {
        return Objects.requireNonNullElse(proposedNanos.remove(file), sentNanos);
    }

    /// The stages of the last edits of a file, oldest first.
    public List<Passed> of(RelativePath path) {
        List<Passed> passed = new ArrayList<>();
        for (Recent one : recent) {
            if (path.equals(one.path().get())) {
                passed.add(new Passed(one.stage(), clock.getAsLong() - one.endedNanos(), one.tookNanos()));
            }
        }
        return passed;
    }

    public final class Stage {
        private final String name;
        private final AtomicLongArray counts = new AtomicLongArray(SECONDS.size());
        private final LongAdder nanos = new LongAdder();

        private Stage(String name) {
            this.name = name;
        }

        /// @param path supplies the current path of the edited file
        public void ended(Supplier<@Nullable RelativePath> path, long begunNanos) {
            long now = clock.getAsLong();
            long took = now - begunNanos;
            if (recent.size() == RECENT_MAX) {
                recent.removeFirst();
            }
            recent.addLast(new Recent(path, name, now, took));
            int bucket = 0;
            while (took / NANOS > SECONDS.get(bucket)) {
                bucket++;
            }
            counts.incrementAndGet(bucket);
            nanos.add(took);
        }

        private Times times() {
            List<Long> counted =
                    IntStream.range(0, SECONDS.size()).mapToObj(counts::get).toList();
            return new Times(name, SECONDS, counted, nanos.sum() / NANOS);
        }
    }
}
