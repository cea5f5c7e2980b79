package dev.lockstep.interfaces.cli.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/// Gives the heap back to the system once the process is at rest. The serial collector changes the size of the heap
/// only in a full collection, and a node at rest never needs one. For one thread.
final class RestingHeap {
    static final Duration EVERY = Duration.ofSeconds(5);

    /// Of the processor time between two checks.
    private static final Duration RESTING_MAX = EVERY.dividedBy(20);

    private static final long GROWTH_BYTES_MIN = 8 << 20;

    private Duration used = Duration.ZERO;
    private long restingBytes;

    /// Must be called at the interval [#EVERY].
    void check() {
        Duration before = used;
        used = ProcessHandle.current().info().totalCpuDuration().orElse(before);
        Runtime runtime = Runtime.getRuntime();
        if (used.minus(before).compareTo(RESTING_MAX) < 0 && runtime.totalMemory() - restingBytes > GROWTH_BYTES_MIN) {
            shrink();
            restingBytes = runtime.totalMemory();
        }
    }

    /// Afterwards the ratios of `node.options` hold again, with which the heap grows in one step.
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
