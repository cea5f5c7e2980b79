package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiPredicate;

/// Decides what happens to each message between two members. Thread-safe.
final class FaultyNetwork {
    private static final int DELAY_MILLIS_MAX = 400;
    private static final int REPEAT_MILLIS_MAX = 2500;

    private final Random random;
    private final List<LinkFault> faults = new ArrayList<>();

    enum Kind {
        /// Every third message is lost.
        LOSS,
        /// All messages are lost, and the connections break when the fault ends.
        CUT,
        DELAY,
        /// All messages arrive only when the fault ends.
        STALL,
        /// Every other request arrives again on another connection, either at once or much later.
        REPETITION
    }

    private record LinkFault(Kind kind, BiPredicate<NodeId, NodeId> affects, long endNanos) {}

    /// What happens to one message.
    ///
    /// @param delay the time until the message arrives or, if `isCut`, until its connection breaks
    /// @param repeats the delays of the copies that arrive in addition
    record Fate(boolean isLost, boolean isCut, Duration delay, List<Duration> repeats) {}

    FaultyNetwork(long seed) {
        this.random = new Random(seed);
    }

    /// @param affects receives the sender and the receiver of a message
    synchronized void add(Kind kind, BiPredicate<NodeId, NodeId> affects, Duration duration) {
        faults.add(new LinkFault(kind, affects, System.nanoTime() + duration.toNanos()));
    }

    synchronized void repair() {
        faults.clear();
    }

    synchronized Fate fate(NodeId from, NodeId to) {
        long now = System.nanoTime();
        faults.removeIf(fault -> fault.endNanos() - now <= 0);
        boolean isLost = false;
        boolean isCut = false;
        long delayNanos = 0;
        List<Duration> repeats = new ArrayList<>();
        for (LinkFault fault : faults) {
            if (fault.affects().test(from, to)) {
                switch (fault.kind()) {
                    case LOSS -> isLost |= random.nextInt(3) == 0;
                    case CUT, STALL -> {
                        isCut |= fault.kind() == Kind.CUT;
                        delayNanos = Math.max(delayNanos, fault.endNanos() - now);
                    }
                    case DELAY ->
                        delayNanos = Math.max(delayNanos, upTo(DELAY_MILLIS_MAX).toNanos());
                    case REPETITION -> {
                        if (random.nextBoolean()) {
                            repeats.add(random.nextBoolean() ? Duration.ZERO : upTo(REPEAT_MILLIS_MAX));
                        }
                    }
                }
            }
        }
        return new Fate(isLost, isCut, Duration.ofNanos(delayNanos), repeats);
    }

    /// Returns a random duration, and prefers short ones.
    private Duration upTo(int millis) {
        return Duration.ofMillis(random.nextInt(1 + random.nextInt(millis)));
    }
}
