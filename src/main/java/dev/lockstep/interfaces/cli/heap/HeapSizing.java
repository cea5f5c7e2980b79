package dev.lockstep.interfaces.cli.heap;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.lockstep.base.periodic.Periodic;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/// Adapts the size of the heap to the load, as ADR 0046 describes. This needs explicit collections: the serial
/// collector resizes the heap only in a full collection, and starts one only when the old generation has reached
/// its maximum size. With another collector, this class only shrinks the heap of an idle process. Thread-safe.
public final class HeapSizing {
    private static final Duration EVERY = Duration.ofMillis(200);
    private static final int CHECKS_PER_SECOND = 5;
    private static final HeapSizing OF_NODES = new HeapSizing(64L << 20, true);

    /// During this many checks, the work of starting the process must not count as a burst. A burst then has to be
    /// `START_FACTOR` times as heavy, as the catch-up of a new member is.
    private static final int START_CHECKS = 5 * CHECKS_PER_SECOND;

    private static final int START_FACTOR = 3;

    /// A burst begins when several collections together take this long within a second. On a busy machine, a
    /// single collection can take as long.
    private static final long BURST_COLLECTING_MILLIS = 30;

    /// The capacity of the old generation in a burst. The JVM makes the young generation a quarter as large, which
    /// is the purpose of this value. The unused part of the old generation is not resident.
    private static final long BURST_OLD_BYTES = 384L << 20;

    /// A burst is over after this many checks without a collection, even if the process is not idle.
    private static final int CALM_CHECKS = 30 * CHECKS_PER_SECOND;

    /// The process counts as idle if it has used less than 5 % of a core during this many checks.
    private static final int IDLE_CHECKS = 5 * CHECKS_PER_SECOND;

    private static final Duration IDLE_CPU_MAX = EVERY.multipliedBy(IDLE_CHECKS).dividedBy(20);
    private static final int IDLE_FREE_PERCENT = 15;
    private static final long GROWTH_BYTES_MIN = 8 << 20;

    /// A larger heap may belong to work that only looks idle. It is shrunk again, with pauses that double.
    private static final long RESTING_BYTES_USUAL = 64 << 20;

    private final Optional<MemoryPoolMXBean> oldGeneration = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getName().equals("Tenured Gen"))
            .findAny();

    private final List<Runnable> droppers = new ArrayList<>();
    private final long promotedBytes;
    private final boolean growsInBursts;

    private long checkedNanos = System.nanoTime();
    private long checks;
    private long lastCheckWithCollection;
    /// The totals of the collectors at the checks of the last second, oldest first.
    private final Deque<Totals> recent = new ArrayDeque<>(List.of(Totals.now()));
    private Duration usedCpu = Duration.ZERO;
    private long restingBytes;
    private long lastCheckWithShrinking;
    private long pauseChecks;
    private boolean isInBurst;

    /// @param promotedBytes between two full collections, the old generation may double, or grow by this amount
    ///     if that is more
    /// @param growsInBursts whether to spend memory on a large young generation, in order to save processor time
    private HeapSizing(long promotedBytes, boolean growsInBursts) {
        this.promotedBytes = promotedBytes;
        this.growsInBursts = growsInBursts;
    }

    /// Sizes the heap until the returned loop is closed. Each node of a process runs such a loop, so that the
    /// sizing continues when one of the nodes stops.
    public static Periodic start(Consumer<Throwable> failed) {
        return OF_NODES.startLoop(failed);
    }

    /// Like [#start], for a mirror. Mirrors often run on small machines, so their heap follows the live data
    /// closely.
    public static Periodic startForMirror(Consumer<Throwable> failed) {
        return new HeapSizing(16L << 20, false).startLoop(failed);
    }

    /// A task that is no longer run once it has been closed.
    public interface Registration extends AutoCloseable {
        @Override
        void close();
    }

    /// Has a node drop its caches whenever the heap is about to shrink.
    public static Registration beforeShrinking(Runnable dropCaches) {
        synchronized (OF_NODES) {
            OF_NODES.droppers.add(dropCaches);
        }
        return () -> {
            synchronized (OF_NODES) {
                OF_NODES.droppers.remove(dropCaches);
            }
        };
    }

    private Periodic startLoop(Consumer<Throwable> failed) {
        Periodic loop = Periodic.every("heap-size", EVERY, this::checkIfDue, failed);
        loop.start();
        return loop;
    }

    private synchronized void checkIfDue() {
        if (System.nanoTime() - checkedNanos >= EVERY.toNanos()) {
            checkedNanos = System.nanoTime();
            check();
        }
    }

    private void check() {
        checks++;
        Totals now = Totals.now();
        if (now.collections() > recent.getLast().collections()) {
            lastCheckWithCollection = checks;
        }
        boolean isIdle = checks % IDLE_CHECKS == 0 && takeCpuTime().compareTo(IDLE_CPU_MAX) < 0;
        boolean isBurstOver = isInBurst && checks - lastCheckWithCollection >= CALM_CHECKS;
        if (isIdle || isBurstOver) {
            shrink();
        } else if (growsInBursts && !isInBurst && isBurst(recent.getFirst(), now)) {
            oldGeneration.ifPresent(this::grow);
        } else {
            oldGeneration.ifPresent(this::limitGarbage);
        }
        Totals after = Totals.now();
        if (after.collections() > now.collections()) {
            // An explicit collection says nothing about the load.
            recent.clear();
        } else if (recent.size() == CHECKS_PER_SECOND) {
            recent.removeFirst();
        }
        recent.addLast(after);
    }

    private boolean isBurst(Totals before, Totals now) {
        return now.collections() - before.collections() > 1
                && now.millis() - before.millis()
                        >= BURST_COLLECTING_MILLIS * (checks > START_CHECKS ? 1 : START_FACTOR);
    }

    private void shrink() {
        isInBurst = false;
        Runtime runtime = Runtime.getRuntime();
        boolean hasGrown = runtime.totalMemory() - restingBytes > GROWTH_BYTES_MIN;
        if (hasGrown || (restingBytes > RESTING_BYTES_USUAL && checks - lastCheckWithShrinking >= pauseChecks)) {
            lastCheckWithShrinking = checks;
            pauseChecks = hasGrown ? IDLE_CHECKS : 2 * pauseChecks;
            droppers.forEach(Runnable::run);
            collect(0, IDLE_FREE_PERCENT);
            restingBytes = runtime.totalMemory();
        }
    }

    private void grow(MemoryPoolMXBean old) {
        isInBurst = true;
        // The JVM accepts a size only as a ratio to the live data. Measuring it would need another full collection.
        long used = old.getUsage().getUsed();
        long live = liveBytes(old) == 0 ? used : Math.min(used, liveBytes(old) / 2 * 3);
        collect(Math.clamp(100 - Math.ceilDiv(100 * live, BURST_OLD_BYTES), 0, 99), 100);
    }

    private void limitGarbage(MemoryPoolMXBean old) {
        long live = liveBytes(old);
        if (old.getUsage().getUsed() - live > Math.max(live, promotedBytes)) {
            System.gc();
        }
    }

    /// Returns the amount of data that survived the last full collection.
    private static long liveBytes(MemoryPoolMXBean old) {
        return old.getCollectionUsage().getUsed();
    }

    /// Returns the CPU time that the process has used since the last call.
    private Duration takeCpuTime() {
        Duration before = usedCpu;
        usedCpu = ProcessHandle.current().info().totalCpuDuration().orElse(before);
        return usedCpu.minus(before);
    }

    private record Totals(long collections, long millis) {
        private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();

        static Totals now() {
            return new Totals(
                    sum(GarbageCollectorMXBean::getCollectionCount), sum(GarbageCollectorMXBean::getCollectionTime));
        }

        private static long sum(ToLongFunction<GarbageCollectorMXBean> counter) {
            return COLLECTORS.stream().mapToLong(counter).sum();
        }
    }

    /// Runs a full collection that leaves the given share of the old generation free.
    private static void collect(int freePercentMin, int freePercentMax) {
        HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        String least = machine.getVMOption("MinHeapFreeRatio").getValue();
        String most = machine.getVMOption("MaxHeapFreeRatio").getValue();
        setFreeRatios(machine, Integer.toString(freePercentMin), Integer.toString(freePercentMax));
        System.gc();
        setFreeRatios(machine, least, most);
    }

    private static void setFreeRatios(HotSpotDiagnosticMXBean machine, String least, String most) {
        // The JVM rejects any step after which the minimum would exceed the maximum.
        machine.setVMOption("MinHeapFreeRatio", "0");
        machine.setVMOption("MaxHeapFreeRatio", most);
        machine.setVMOption("MinHeapFreeRatio", least);
    }
}
