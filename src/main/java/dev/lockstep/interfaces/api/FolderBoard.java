package dev.lockstep.interfaces.api;

import dev.lockstep.interfaces.node.status.NodeStatus;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The last status of each folder of this process, for the metrics, and its dashboard. Each node puts its own, so that
/// a node that hangs or is closing holds up no request to another one. Thread-safe.
public final class FolderBoard {
    /// A node whose last status is older counts as down.
    private static final Duration AGE_MAX = Duration.ofSeconds(30);

    private final Supplier<List<Listed>> configured;
    private final LongSupplier nanos;
    private final Map<String, Posted> posted = new ConcurrentHashMap<>();
    private final Map<String, FolderPage> pages = new ConcurrentSkipListMap<>();

    /// A folder that this machine has a configuration for.
    ///
    /// @param isStopped whether an administrator has stopped it
    public record Listed(String folder, boolean isStopped) {}

    /// @param status null if its node does not run or does not answer
    record Row(String folder, boolean isStopped, @Nullable NodeStatus status) {}

    private record Posted(NodeStatus status, long nanos) {}

    /// @param configured gives the folders, beginning with the first
    public FolderBoard(Supplier<List<Listed>> configured, LongSupplier nanos) {
        this.configured = configured;
        this.nanos = nanos;
    }

    /// For a process that runs one node.
    public static FolderBoard ofOne() {
        return new FolderBoard(List::of, System::nanoTime);
    }

    public void put(NodeStatus status) {
        posted.put(status.folder(), new Posted(status, nanos.getAsLong()));
    }

    public void remove(String folder) {
        posted.remove(folder);
    }

    void add(FolderPage page) {
        pages.put(page.folder(), page);
    }

    void remove(FolderPage page) {
        pages.remove(page.folder(), page);
    }

    /// Of the nodes that run, sorted by folder.
    List<FolderPage> pages() {
        return List.copyOf(pages.values());
    }

    /// All folders if the asked node is the first one that runs, else none: no series is on two ports.
    List<Row> rows(NodeStatus asked) {
        Map<String, Row> rows = new LinkedHashMap<>();
        for (Listed one : configured.get()) {
            rows.put(one.folder(), new Row(one.folder(), one.isStopped(), recent(one.folder())));
        }
        rows.put(asked.folder(), new Row(asked.folder(), false, asked));
        boolean isFirst = rows.values().stream()
                .takeWhile(row -> !row.folder().equals(asked.folder()))
                .allMatch(row -> row.status() == null);
        return isFirst ? List.copyOf(rows.values()) : List.of();
    }

    private @Nullable NodeStatus recent(String folder) {
        Posted last = posted.get(folder);
        return last == null || nanos.getAsLong() - last.nanos() > AGE_MAX.toNanos() ? null : last.status();
    }
}
