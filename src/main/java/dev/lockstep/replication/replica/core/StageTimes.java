package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayDeque;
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

/// Measures how long edits have spent in each stage of replication on this node since it started. Thread-safe,
/// except that only the control loop may call [Stage#ended] and [#of].
public final class StageTimes {
    /// The upper bounds of the histogram buckets, in seconds.
    private static final List<Double> SECONDS = List.of(
            0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 60.0, Double.POSITIVE_INFINITY);

    private static final double NANOS = 1e9;
    /// The estimated heap bytes of a [Recent], without its path.
    private static final int RECENT_BYTES = 64;
    /// The estimated heap bytes of the index record from which a path is looked up.
    private static final int LOOKUP_BYTES = 512;

    /// The time from when a program closes a file until this node has read the file.
    public final Stage read = new Stage("read");
    /// The time from the end of the stage `read` until the change is proposed. This includes hashing a large
    /// file, copying it to a majority of the voters, and waiting for earlier changes.
    private final Stage queued = new Stage("queued");

    /// The time from the proposal of a change until its outcome is known.
    public final Stage agreed = new Stage("agreed");
    /// The time from the commit of another node's change until the change is in this folder.
    public final Stage placed = new Stage("placed");

    private final LongSupplier clock;
    private final LongestTask longestTask;
    private final Deque<Recent> recent = new ArrayDeque<>();
    private int recentBytes;

    /// For each file with a pending proposal, the time at which its change was proposed.
    private final Map<Inode, Long> proposedNanos = new HashMap<>();

    /// @param path supplies the file's path, or null if the file was deleted. The path is looked up only when
    ///     [#of] is called
    private record Recent(
            Supplier<@Nullable RelativePath> path, String stage, long endedNanos, long tookNanos, int heapBytes) {}

    /// A stage that a recent edit has completed.
    public record Passed(String stage, long agoNanos, long tookNanos) {}

    /// The histogram of one stage.
    ///
    /// @param upToSeconds the upper bound of each bucket. The last bound is infinity
    /// @param counts the number of edits in each bucket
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

    /// Records that a file's change has stopped waiting and is being proposed. This ends the stage `queued`, and
    /// starts the timer for the next stage.
    public void proposed(Inode file, RelativePath path, long queuedNanos) {
        queued.ended(path, queuedNanos);
        proposedNanos.put(file, clock.getAsLong());
    }

    /// Returns and forgets the time at which [#proposed] was called for the file. The proposal may have been sent
    /// much later than that. Returns `sentNanos` if the time is unknown.
    public long takeProposed(Inode file, long sentNanos) {
        return Objects.requireNonNullElse(proposedNanos.remove(file), sentNanos);
    }

    /// Returns the stages of the recent edits of a file, oldest first.
    public List<Passed> of(RelativePath path) {
        return recent.stream()
                .filter(one -> path.equals(one.path().get()))
                .map(one -> new Passed(one.stage(), clock.getAsLong() - one.endedNanos(), one.tookNanos()))
                .toList();
    }

    public final class Stage {
        private final String name;
        private final AtomicLongArray counts = new AtomicLongArray(SECONDS.size());
        private final LongAdder nanos = new LongAdder();

        private Stage(String name) {
            this.name = name;
        }

        /// Records that an edit has completed this stage.
        ///
        /// @param path supplies the current path of the edited file
        public void ended(Supplier<@Nullable RelativePath> path, long begunNanos) {
            ended(path, LOOKUP_BYTES, begunNanos);
        }

        public void ended(RelativePath path, long begunNanos) {
            ended(() -> path, path.heapBytes(), begunNanos);
        }

        private void ended(Supplier<@Nullable RelativePath> path, int pathBytes, long begunNanos) {
            long now = clock.getAsLong();
            long took = now - begunNanos;
            recent.addLast(new Recent(path, name, now, took, RECENT_BYTES + pathBytes));
            recentBytes += RECENT_BYTES + pathBytes;
            while (recentBytes > HeapBudget.EDIT_TRACES.bytes()) {
                recentBytes -= recent.removeFirst().heapBytes();
            }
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
