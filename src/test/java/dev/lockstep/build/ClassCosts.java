package dev.lockstep.build;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Records the processor time and the number of node starts of each integration test class, for [Summary].
///
/// Scripts, services and containers also start nodes, so this class samples the descendant processes of the
/// test's JVM every three seconds. A node that exits sooner may be missed. JUnit finds this class through
/// `META-INF/services`.
public final class ClassCosts implements BeforeAllCallback, AfterAllCallback {
    static final String SUFFIX = ".costs";
    private static final Path REPORTS = Path.of("target/failsafe-reports");
    private static final int TICKS_PER_SECOND = 100;

    /// All node processes seen so far. The set prevents counting a node twice if the node outlives a test class.
    /// Like the other fields, the set is guarded by `this`.
    private final Set<ProcessHandle> nodes = new HashSet<>();

    private @Nullable ScheduledExecutorService sampling;
    private int nodesBefore;
    private long ticksBefore;

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        if (isMeasured(context)) {
            nodesBefore = nodes.size();
            ticksBefore = ticks();
            sampling = Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().factory());
            var _ = sampling.scheduleWithFixedDelay(this::sample, 3, 3, TimeUnit.SECONDS);
        }
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) throws IOException {
        if (isMeasured(context) && sampling != null) {
            sampling.shutdown();
            Files.writeString(
                    Files.createDirectories(REPORTS)
                            .resolve(context.getRequiredTestClass().getName() + SUFFIX),
                    Math.max(0, ticks() - ticksBefore) / TICKS_PER_SECOND + " " + (nodes.size() - nodesBefore) + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        }
    }

    private static boolean isMeasured(ExtensionContext context) {
        return context.getRequiredTestClass().getName().endsWith("IT");
    }

    private synchronized void sample() {
        ProcessHandle.current().descendants().filter(ClassCosts::isNode).forEach(nodes::add);
    }

    /// Returns whether the process is a Lockstep node. A node is a `java` process whose first argument names the
    /// file `node.options`.
    private static boolean isNode(ProcessHandle process) {
        String[] words = read(process, "cmdline").split("\0", 3);
        return words.length > 2 && words[0].endsWith("java") && words[1].endsWith("node.options");
    }

    /// Returns the processor time, in clock ticks, of this process and all its descendants, including those that
    /// have exited.
    private static long ticks() {
        return Stream.concat(
                        Stream.of(ProcessHandle.current()),
                        ProcessHandle.current().descendants())
                .map(process -> read(process, "stat"))
                // The times are fields 14 to 17 of proc_pid_stat(5). The process name before field 3 may contain
                // spaces.
                .flatMap(stat -> Stream.of(stat.substring(stat.lastIndexOf(')') + 1)
                                .strip()
                                .split(" ", -1))
                        .skip(11)
                        .limit(4))
                .mapToLong(Long::parseLong)
                .sum();
    }

    private static String read(ProcessHandle process, String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(process.pid()), file), StandardCharsets.ISO_8859_1);
        } catch (IOException exited) {
            return "";
        }
    }
}
