package dev.lockstep.interfaces.cli.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/// Returns unused heap memory to the operating system when the process is idle. This needs an explicit
/// collection: the serial collector resizes the heap only in a full collection, and an idle node never triggers a
/// full collection. Not thread-safe.
final class IdleHeap {
    static final Duration EVERY = Duration.ofSeconds(5);

    /// The process counts as idle if it has used less CPU time than this between two checks.
    private static final Duration RESTING_MAX = EVERY.dividedBy(20);

    private static final long GROWTH_BYTES_MIN = 8 << 20;

    private Duration used = Duration.ZERO;
    private long restingBytes;

    /// Shrinks the heap if the process is idle and the heap has grown. Must be called at the interval [#EVERY].
    void check() {
        Duration before = used;
        used = ProcessHandle.current().info().totalCpuDuration().orElse(before);
        Runtime runtime = Runtime.getRuntime();
        if (used.minus(before).compareTo(RESTING_MAX) < 0 && runtime.totalMemory() - restingBytes > GROWTH_BYTES_MIN) {
            shrink();
            restingBytes = runtime.totalMemory();
        }
    }

    /// Runs a full garbage collection with lower free-heap ratios, so that the JVM releases memory. Afterwards
    /// restores the ratios from the JVM options file `node.options`, so that the heap grows quickly under load.
    private static void shrink() {
        HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        String least = machine.getVMOption("MinHeapFreeRatio").getValue();
        String most = machine.getVMOption("MaxHeapFreeRatio").getValue();
        machine.setVMOption("MinHeapFreeRatio", "0");
        machine.setVMOption("MaxHeapFreeRatio", "15");
        System.gc();
        machine.setVMOption("MaxHeapFreeRatio", most);
        machine.setVMOption("MinHeapFreeRatio", least);
    }
}
