package dev.lockstep.it;

import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// A cluster on this machine, by default with one process per node. Closing the cluster deletes its directory.
final class LocalCluster implements AutoCloseable {
    private static final Duration START_PATIENCE = Duration.ofMinutes(1);
    private static final Duration BARRIER_MAX = Duration.ofSeconds(10);
    private static final Duration UNTOUCHED = Duration.ofMillis(300);

    private final Path home;
    private final List<Node> nodes;
    private final List<String> flags;
    private final List<String> setProperties = new ArrayList<>();
    private final Thread lastWill = new Thread(this::end);

    private LocalCluster(Path home, List<Node> nodes, List<String> flags) {
        this.flags = List.copyOf(flags);
        this.home = home;
        this.nodes = List.copyOf(nodes);
        Runtime.getRuntime().addShutdownHook(lastWill);
    }

    /// Creates the nodes `node1` to `nodeN` with empty folders, but does not start them.
    static LocalCluster planned(int size) throws IOException {
        return planned(size, List.of());
    }

    /// @param flags additional flags for the JVM of each node
    static LocalCluster planned(int size, List<String> flags) throws IOException {
        Path home = Files.createTempDirectory("lockstep-it").toRealPath();
        return planned(home, Collections.nCopies(size, home), flags);
    }

    /// @param homes one directory per node, for its folder and state; closing the cluster does not delete them
    static LocalCluster onHomes(List<Path> homes) throws IOException {
        return planned(Files.createTempDirectory("lockstep-it").toRealPath(), homes, List.of());
    }

    private static LocalCluster planned(Path home, List<Path> homes, List<String> flags) throws IOException {
        int size = homes.size();
        String peers = IntStream.rangeClosed(1, size)
                .mapToObj(number -> "node" + number + "=127.0.0.1:" + FreePorts.next())
                .collect(Collectors.joining(","));
        List<Node> nodes = new ArrayList<>();
        for (int number = 1; number <= size; number++) {
            Node node = new Node(homes.get(number - 1), "node" + number, peers, "127.0.0.1:" + FreePorts.next(), flags);
            Files.createDirectories(node.folder());
            nodes.add(node);
        }
        return new LocalCluster(home, nodes, flags);
    }

    /// Starts a cluster of three nodes, and waits until they are ready.
    static LocalCluster founded() throws IOException {
        return founded(List.of());
    }

    /// @param flags    additional flags for the JVM of each node
    /// @param embedded the numbers of the nodes that run in the test's JVM, see [#embedding]
    static LocalCluster founded(List<String> flags, int... embedded) throws IOException {
        LocalCluster cluster = planned(3, flags).embedding(embedded);
        try {
            cluster.startAll();
            cluster.awaitNewestFormat();
            return cluster;
        } catch (IOException | RuntimeException | Error e) {
            System.err.println(cluster.report());
            cluster.close();
            throw e;
        }
    }

    /// Runs the nodes with these numbers as [EmbeddedNode]s, which use far less processor time. A node needs its
    /// own process only if the test kills, pauses, limits or measures that node. The cluster's `-D` flags are set
    /// as system properties in this JVM until the cluster is closed.
    LocalCluster embedding(int... numbers) {
        for (int number : numbers) {
            node(number).embed();
        }
        for (String flag : flags) {
            if (numbers.length > 0 && flag.startsWith("-D")) {
                String[] property = flag.substring(2).split("=", 2);
                System.setProperty(property[0], property[1]);
                setProperties.add(property[0]);
            }
        }
        return this;
    }

    Path home() {
        return home;
    }

    List<Node> nodes() {
        return nodes;
    }

    /// @param number the number of the node, starting at 1
    Node node(int number) {
        return nodes.get(number - 1);
    }

    List<Node> running() {
        return nodes.stream().filter(Node::isRunning).toList();
    }

    /// Starts the nodes that have no live process, and waits until all running nodes are ready.
    void startAll() throws IOException {
        for (Node node : nodes) {
            if (!node.isAlive()) {
                node.start();
            }
        }
        awaitReady();
    }

    /// Pauses all nodes with SIGSTOP, so that they take no processor time from other tests.
    void stopAll() throws IOException, InterruptedException {
        for (Node node : running()) {
            node.stop();
        }
    }

    void contAll() throws IOException, InterruptedException {
        for (Node node : nodes) {
            if (node.isAlive() && !node.isRunning()) {
                node.cont();
            }
        }
    }

    /// Empties the folders one after another. The deletions in the first folder are replicated, so only
    /// unreplicated files are left to delete in the other folders.
    void empty() {
        Await.until("all folders are empty", START_PATIENCE, () -> {
            for (Node node : nodes) {
                Shell.in(node.folder(), "find . -mindepth 1 -maxdepth 1 ! -name .lockstep -exec rm -rf {} +");
                if (!node.status().get("deletionsHalted").isNull()) {
                    // A rescan during `rm` found many files missing, so the node has halted deletions to
                    // protect against a lost folder. Confirm the deletions.
                    node.httpApi().post("/v1/deletions/resume", "{}", BARRIER_MAX);
                }
                node.httpApi().sync(true, BARRIER_MAX);
            }
            return barrier().isEmpty()
                    && images().stream().allMatch(image -> image.items().isEmpty());
        });
    }

    void awaitReady() {
        for (Node node : running()) {
            awaitReady(node);
        }
    }

    void awaitReady(Node node) {
        try {
            Await.until(
                    node.id() + " is ready or dead",
                    START_PATIENCE,
                    () -> !node.isAlive() || node.httpApi().isReady());
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    node.id() + " is not ready after " + START_PATIENCE + "\n" + report() + "\n" + node.threads(), e);
        }
        if (!node.isAlive()) {
            throw new AssertionError(node.id() + " has ended instead of becoming ready\n" + node.logTail());
        }
    }

    /// Waits until all running nodes agree on the leader, and no other node claims to be the leader. Returns the
    /// leader.
    Node leader() {
        AtomicReference<@Nullable Node> found = new AtomicReference<>();
        Await.until("all agree on a leader", Duration.ofSeconds(30), () -> {
            Set<String> named = new HashSet<>();
            Set<String> claiming = new HashSet<>();
            for (Node node : running()) {
                JsonNode status = node.status();
                named.add(status.get("leader").asString());
                if ("leader".equalsIgnoreCase(status.get("role").asString())) {
                    claiming.add(node.id());
                }
            }
            found.set(nodes.stream()
                    .filter(node -> named.equals(Set.of(node.id())) && claiming.equals(named))
                    .findFirst()
                    .orElse(null));
            return found.get() != null;
        });
        Node leader = found.get();
        if (leader == null) {
            throw new AssertionError("no leader");
        }
        return leader;
    }

    List<Node> followers() {
        Node leader = leader();
        return running().stream().filter(node -> node != leader).toList();
    }

    /// Waits until the cluster's format has been raised, and every state directory has followed it.
    void awaitNewestFormat() {
        for (Node node : nodes()) {
            Await.until(
                    node.id() + " has the newest format",
                    Duration.ofMinutes(1),
                    () -> node.stateFormat().equals("format 5"));
        }
    }

    /// Waits until a `sync` request has succeeded on all running nodes, no file has changed for 300 ms, and the
    /// folders are identical.
    void awaitSame(Duration atMost) {
        AtomicReference<String> why = new AtomicReference<>("the first barrier has not answered");
        try {
            Await.until("all folders are the same", atMost, () -> {
                why.set(whatDiffers(why));
                return why.get().isEmpty();
            });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("not the same after " + atMost + ": " + why.get() + "\n" + statuses(), e);
        }
    }

    /// Returns the reason why the folders are not yet identical, or an empty string if they are.
    private String whatDiffers(AtomicReference<String> progress) throws IOException, InterruptedException {
        String barrier = barrier();
        if (!barrier.isEmpty()) {
            return barrier;
        }
        progress.set("the barrier has passed, the trees have not been compared");
        List<SortedMap<String, String>> before = new ArrayList<>();
        for (Node node : running()) {
            before.add(TreeImage.stampsOf(node.folder()));
        }
        long started = System.nanoTime();
        Await.until("a moment has passed", START_PATIENCE, () -> System.nanoTime() - started > UNTOUCHED.toNanos());
        List<TreeImage> images = images();
        for (int i = 0; i < images.size(); i++) {
            Set<Map.Entry<String, String>> touched =
                    new HashSet<>(images.get(i).stamps().entrySet());
            touched.removeAll(before.get(i).entrySet());
            if (!images.get(i).stamps().equals(before.get(i))) {
                return running().get(i).id() + " was touched after the barrier; new there: " + touched;
            }
        }
        return differences(images);
    }

    private String barrier() throws IOException, InterruptedException {
        boolean isWhole = running().size() == nodes.size();
        for (Node node : running()) {
            var answer = node.httpApi().sync(isWhole, BARRIER_MAX);
            if (answer.statusCode() != 200) {
                return "barrier of " + node.id() + " answered " + answer.statusCode() + ": " + answer.body();
            }
        }
        return "";
    }

    /// Returns the contents of the running nodes' folders, in the order of the nodes.
    List<TreeImage> images() throws IOException {
        List<TreeImage> images = new ArrayList<>();
        for (Node node : running()) {
            images.add(TreeImage.ofFolder(node.folder()).replicated());
        }
        return images;
    }

    private String differences(List<TreeImage> images) {
        List<String> lines = new ArrayList<>();
        for (int i = 1; i < images.size(); i++) {
            lines.addAll(images.get(0)
                    .differences(
                            running().get(0).id(),
                            images.get(i),
                            running().get(i).id()));
        }
        return String.join("\n  ", lines);
    }

    /// Returns the status and the last log lines of every node.
    String report() {
        String logs = nodes.stream().map(Node::logTail).collect(Collectors.joining("\n"));
        return statuses() + "\n" + logs;
    }

    private String statuses() {
        List<String> lines = new ArrayList<>();
        for (Node node : running()) {
            try {
                lines.add(node.id() + ": " + node.status());
            } catch (IOException e) {
                lines.add(node.id() + ": no status, " + e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return "interrupted";
            }
        }
        return String.join("\n", lines);
    }

    private void discardAll() {
        for (Node node : nodes) {
            try {
                node.discard();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() throws IOException {
        discardAll();
        setProperties.forEach(System::clearProperty);
        Runtime.getRuntime().removeShutdownHook(lastWill);
        Files.walkFileTree(home, new Deletion());
    }

    private void end() {
        discardAll();
        try {
            Files.walkFileTree(home, new Deletion());
        } catch (IOException e) {
            System.err.println("left behind in " + home + ": " + e);
        }
    }

    private static final class Deletion extends SimpleFileVisitor<Path> {
        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException e) throws IOException {
            if (e != null) {
                throw e;
            }
            Files.delete(directory);
            return FileVisitResult.CONTINUE;
        }
    }
}
