package dev.lockstep.interfaces.api;

import dev.lockstep.interfaces.node.status.Finding;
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

/// A registry of the folders that this process replicates, with one node for each folder. The registry stores the
/// dashboard address of each folder, and the latest status for the metrics. Each node publishes its own status
/// here, so that a hanging node cannot block requests to another node. Thread-safe.
public final class FolderRegistry {
    /// A node is reported as down if its latest status is older than this.
    private static final Duration AGE_MAX = Duration.ofSeconds(30);

    private final Supplier<List<Listed>> configured;
    private final LongSupplier nanos;
    private final Map<String, Posted> posted = new ConcurrentHashMap<>();
    private final Map<String, Supplier<List<Finding>>> findings = new ConcurrentHashMap<>();
    private final Map<String, FolderPage> pages = new ConcurrentSkipListMap<>();

    /// A folder that is configured on this machine.
    ///
    /// @param isStopped whether an administrator has stopped the folder
    public record Listed(String folder, boolean isStopped) {}

    /// The state of one folder, for the metrics.
    ///
    /// @param status the latest status, or null if the folder's node is not running or does not respond
    record Row(String folder, boolean isStopped, @Nullable NodeStatus status) {}

    private record Posted(NodeStatus status, long nanos) {}

    /// @param configured supplies the configured folders in order, beginning with the first folder of the server
    public FolderRegistry(Supplier<List<Listed>> configured, LongSupplier nanos) {
        this.configured = configured;
        this.nanos = nanos;
    }

    public static FolderRegistry ofOne() {
        return new FolderRegistry(List::of, System::nanoTime);
    }

    /// Returns the number of folders that are configured on this machine.
    public int count() {
        return Math.max(1, configured.get().size());
    }

    public void put(NodeStatus status) {
        posted.put(status.folder(), new Posted(status, nanos.getAsLong()));
    }

    public void remove(String folder) {
        posted.remove(folder);
    }

    List<Finding> findings(String folder) {
        return findings.getOrDefault(folder, List::of).get();
    }

    void add(FolderPage page, Supplier<List<Finding>> found) {
        findings.put(page.folder(), found);
        pages.put(page.folder(), page);
    }

    void remove(FolderPage page) {
        if (pages.remove(page.folder(), page)) {
            findings.remove(page.folder());
        }
    }

    /// Returns the dashboards of the running nodes, sorted by folder path.
    List<FolderPage> pages() {
        return List.copyOf(pages.values());
    }

    /// Returns the folders whose metrics a node has to export. The node of the first running folder exports the
    /// metrics of all folders, and the list is empty for every other node. Each metric series therefore appears
    /// on only one port.
    ///
    /// @param asked the status of the node that received the request for metrics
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
