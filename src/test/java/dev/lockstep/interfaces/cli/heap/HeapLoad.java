package dev.lockstep.interfaces.cli.heap;

import dev.lockstep.base.periodic.Periodic;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;

/// The program that [HeapSizingIT] runs. It passes 900 MB through a queue of 120 MB, and prints the peak size of
/// the old generation in MB. It exits when the heap has shrunk again.
final class HeapLoad {
    static final int LIVE_MB = 120;

    private static final int TOTAL_MB = 900;
    private static final int RESTING_MB = 32;
    private static final Duration PAUSE = Duration.ofMillis(15);

    private HeapLoad() {}

    static void main() {
        try (Periodic _ = HeapSizing.start(Throwable::printStackTrace)) {
            burst();
            awaitHeap(RESTING_MB);
        }
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getName().equals("Tenured Gen")) {
                System.out.println(pool.getPeakUsage().getUsed() >> 20);
            }
        }
    }

    private static void burst() {
        Queue<byte[][]> queue = new ArrayDeque<>();
        for (int i = 0; i < TOTAL_MB; i++) {
            queue.add(new byte[1024][1024]);
            if (queue.size() > LIVE_MB) {
                queue.remove();
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        // Work that waits for a slow link looks idle, but still needs its memory.
        awaitHeap(2 * LIVE_MB);
        queue.clear();
    }

    private static void awaitHeap(int megabytesMax) {
        while (Runtime.getRuntime().totalMemory() >> 20 > megabytesMax) {
            LockSupport.parkNanos(PAUSE.multipliedBy(10).toNanos());
        }
    }
}
