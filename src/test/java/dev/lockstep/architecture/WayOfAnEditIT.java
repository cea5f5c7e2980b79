package dev.lockstep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.interfaces.node.FatalErrors;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Follows one saved file through two real nodes. The test compares the processing stages ("stations") of the
/// file with the table in `ARCHITECTURE.md`. To step through an edit, set a breakpoint in [#passed]. The debugger
/// then stops at each station, and the stack shows how the edit got there.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class WayOfAnEditIT {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| \\d+ \\| `([a-z.]+)` \\| ([^|]+) \\| `(\\w+)` \\|");
    /// These fail points belong to background work, and can be reached at any time during the edit.
    private static final Pattern ASIDE = Pattern.compile("(sync|snapshot|deciding|periodic)\\..*");

    @TempDir
    private Path home;

    @AutoClose
    private final FatalErrors fatal = new FatalErrors();

    private final Map<String, Station> way = Collections.synchronizedMap(new LinkedHashMap<>());

    private final Set<Path> withSession = new HashSet<>();

    private record Station(String name, String thread, String type) {}

    @Test
    void fileEditIsReplicatedInTheDocumentedSteps() throws Exception {
        Peers peers = Peers.parse("a=127.0.0.1:" + FreePorts.next() + ",b=127.0.0.1:" + FreePorts.next());
        try (ExecutorService starting = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Node> other = starting.submit(() -> start("b", peers));
            try (Node a = start("a", peers);
                    Node b = other.get()) {
                // Retry if the leader changes during the edit, as can happen on a busy machine. The edit would
                // then take a different path through the code.
                Awaitility.await("an edit under one leader")
                        .atMost(Duration.ofMinutes(1))
                        .pollInSameThread()
                        .until(() -> isSavedOnFollower(a, b));
            }
        }
        assertThat(way.values()).containsExactlyElementsOf(documented());
    }

    private boolean isSavedOnFollower(Node a, Node b) throws IOException {
        NodeStatus before = a.status();
        if (!before.inSync()
                || !b.status().inSync()
                || before.appliedIndex() != b.status().appliedIndex()) {
            return false;
        }
        boolean isLeading = before.role().equals("leader");
        Path follower = home.resolve(isLeading ? "b" : "a");
        // Do not use the first edit on a node. Before that edit, the node commits an extra log entry to open
        // its session.
        boolean hasSession = !withSession.add(follower);
        save("hello" + before.appliedIndex(), follower, home.resolve(isLeading ? "a" : "b"));
        return hasSession
                && a.status().term() == before.term()
                && a.status().role().equals(before.role());
    }

    private void save(String name, Path follower, Path leader) throws IOException {
        Path written = Files.writeString(home.resolve(name), "Hello");
        way.clear();
        FailPoint.observe(this::passed);
        try {
            Files.move(written, follower.resolve(name));
            Awaitility.await("the last station")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> way.containsKey("placing.created"));
        } finally {
            FailPoint.observe(null);
        }
        assertThat(leader.resolve(name)).hasContent("Hello");
    }

    /// Records that the edit has reached a fail point. If both nodes reach the same fail point, only the earlier
    /// occurrence is recorded.
    private void passed(FailPoint point) {
        String station = point.toString();
        if (!ASIDE.matcher(station).matches()) {
            String caller = StackWalker.getInstance()
                    .walk(frames -> frames.map(StackWalker.StackFrame::getFileName)
                            .filter(file -> !file.equals("WayOfAnEditIT.java") && !file.equals("FailPoint.java"))
                            .findFirst()
                            .orElseThrow());
            // Remove the node name, the cluster name and any trailing number from the thread name.
            String thread = Thread.currentThread().getName().replaceAll("^.*@.*-|[-\\d]+$", "");
            way.putIfAbsent(station, new Station(station, thread, caller.replace(".java", "")));
        }
    }

    private static List<Station> documented() throws IOException {
        return ROW.matcher(Files.readString(Path.of("ARCHITECTURE.md")))
                .results()
                .map(row -> new Station(row.group(1), row.group(2), row.group(3)))
                .toList();
    }

    private Node start(String name, Peers peers) throws Exception {
        Path folder = home.resolve(name);
        return Node.start(
                new NodeConfig(
                        new NodeId(name), folder, NodeConfig.defaultState(folder), peers, new Address("127.0.0.1", 0)),
                _ -> {},
                fatal);
    }
}
