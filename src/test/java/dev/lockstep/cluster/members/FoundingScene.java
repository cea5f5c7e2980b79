package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.setup.Founding;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Simulates nodes that found a cluster, using real directories and a single thread. In each simulation step, one
/// node makes one attempt to found or join the cluster. All calls are delivered immediately. A kill can be
/// injected at every durable write and at every call.
public final class FoundingScene {
    private static final int ROUNDS_MAX = 40;

    private final Path home;
    private final SortedMap<NodeId, Address> peers = new TreeMap<>();
    private final Map<NodeId, Actor> actors = new TreeMap<>();
    private final Map<NodeId, StoreId> permitted = new TreeMap<>();
    private final Set<Integer> killAt = new TreeSet<>();
    private int events;

    public FoundingScene(Path home, int nodes) {
        this.home = home;
        for (int i = 1; i <= nodes; i++) {
            peers.put(new NodeId("node" + i), new Address("127.0.0.1", 8000 + i));
        }
        peers.keySet().forEach(node -> actors.put(node, new Actor(config(node, peers))));
    }

    /// Thrown to simulate that the process of a node is killed.
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    /// One simulated node, from its first start to the end of the test.
    private final class Actor {
        final List<String> told = new ArrayList<>();
        NodeConfig config;
        boolean isReachable = true;

        @Nullable
        FoundingAnswers answers;

        @Nullable
        Founding founding;

        boolean isRunning;

        Actor(NodeConfig config) {
            this.config = config;
        }

        void die() {
            answers = null;
            founding = null;
            isRunning = false;
        }

        /// @return whether the node is running as a member after this step
        boolean step() throws IOException, StartRefused, InterruptedException {
            if (isRunning) {
                return true;
            }
            try {
                Founding started = start();
                Optional<Identity> member = started.attempt();
                if (member.isPresent()) {
                    Files.writeString(config.state().resolve(StateDirectory.INCARNATION), "1\n");
                    isRunning = true;
                }
            } catch (Killed killed) {
                die();
            } catch (StartRefused refused) {
                die();
                throw refused;
            }
            return isRunning;
        }

        private Founding start() throws IOException, StartRefused {
            Founding known = founding;
            if (known != null) {
                return known;
            }
            Files.createDirectories(config.folder());
            Files.createDirectories(config.state().resolve("staged"));
            LocalStore opened = LocalStore.open(config.home(), new KillableFiles());
            FolderTop top = new FolderTop(config.home(), false, Machine.real().user(), told::add);
            Founding made = new Founding(
                    config.home(), config.peers(), opened, new Wire(FoundingScene.this, this), top, told::add);
            answers = new FoundingAnswers(config.peers(), opened, top);
            founding = made;
            return made;
        }
    }

    // --- kills ---

    public void killAtEvent(int number) {
        killAt.add(number);
    }

    public int events() {
        return events;
    }

    private void event() {
        events++;
        if (killAt.contains(events)) {
            throw new Killed();
        }
    }

    private final class KillableFiles extends DurableFiles {
        @Override
        public void stage(Path staged, Bytes bytes, String permissions) throws IOException {
            event();
            Files.write(staged, bytes.slice(0, bytes.size() / 2).toArray());
            event();
            super.stage(staged, bytes, permissions);
            event();
        }

        @Override
        public void place(Path staged, Path target) throws IOException {
            super.place(staged, target);
            event();
        }
    }

    private static final Caller NOBODY = new Caller(Optional.empty(), "127.0.0.1");

    private record Wire(FoundingScene scene, Actor from) implements PeerCalls {
        @Override
        public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
            scene.event();
            CompletableFuture<Bytes> answer = scene.deliver(peer.address(), method, request);
            scene.event();
            return from.isReachable ? answer : CompletableFuture.failedFuture(new IOException("cut off"));
        }

        @Override
        public void close() {}
    }

    private CompletableFuture<Bytes> deliver(Address peer, String method, Bytes request) {
        for (Actor actor : actors.values()) {
            FoundingAnswers answers = actor.answers;
            if (actor.config.address().equals(peer) && answers != null && actor.isReachable) {
                try {
                    return CompletableFuture.completedFuture(answers.serve(NOBODY, method, request));
                } catch (IOException refused) {
                    return CompletableFuture.failedFuture(refused);
                } catch (Killed killed) {
                    actor.die();
                }
            }
        }
        return CompletableFuture.failedFuture(new IOException("nobody listens at " + peer));
    }

    // --- operations on the nodes ---

    public NodeConfig config(String node) {
        return actor(node).config;
    }

    private NodeConfig config(NodeId node, SortedMap<NodeId, Address> listed) {
        return new NodeConfig(
                node,
                home.resolve(node.value()),
                home.resolve(".lockstep").resolve(node.value()),
                new Peers(listed),
                new Address("127.0.0.1", 0));
    }

    /// Stops the node, and sets the configuration for its next starts.
    public void configure(String node, NodeConfig config) {
        actor(node).die();
        actor(node).config = config;
    }

    public boolean step(String node) throws IOException, StartRefused, InterruptedException {
        return actor(node).step();
    }

    /// Starts the node, and returns the message with which the start is refused.
    public String refusal(String node) throws IOException, InterruptedException {
        try {
            boolean isMember = step(node);
            throw new AssertionError(node + " was not refused; member: " + isMember + ", output: " + told(node));
        } catch (StartRefused refused) {
            return String.valueOf(refused.getMessage());
        }
    }

    public List<String> told(String node) {
        return actor(node).told;
    }

    public void kill(String node) {
        actor(node).die();
    }

    void reach(String node, boolean isReachable) {
        actor(node).isReachable = isReachable;
    }

    public void wipeState(String node) throws IOException {
        kill(node);
        delete(config(node).state());
    }

    public void wipeFolder(String node) throws IOException {
        kill(node);
        delete(config(node).folder());
    }

    /// Simulates a node that has started its Raft log, and has learned from the log which node replacements an
    /// administrator has permitted.
    public void runLog(String node) {
        FoundingAnswers answers = actor(node).answers;
        if (answers == null) {
            throw new IllegalStateException(node + " is not running");
        }
        List<Member> members = identity(node).orElseThrow().members().stream()
                .filter(member -> !permitted.containsKey(member.node()))
                .toList();
        answers.running(new View(members, permitted));
    }

    /// Permits the node to rejoin with a new state directory, as `lockstep members replace` does.
    public void permitReplacement(String node) {
        Member lost = actors.values().stream()
                .flatMap(actor -> identity(actor.config.node().value()).stream())
                .flatMap(identity -> identity.members().stream())
                .filter(member -> member.node().value().equals(node))
                .findFirst()
                .orElseThrow();
        permitted.put(lost.node(), lost.store());
    }

    private record View(List<Member> list, Map<NodeId, StoreId> permitted) implements FoundingAnswers.MemberView {
        @Override
        public Set<StoreId> lostStores(NodeId node) {
            StoreId lost = permitted.get(node);
            return lost == null ? Set.of() : Set.of(lost);
        }
    }

    /// Lets the nodes make founding attempts in the given order, until all nodes are members. Killed nodes are
    /// restarted.
    ///
    /// @return whether all nodes became members within the limit of rounds
    public boolean runAll(List<String> order) throws IOException, StartRefused, InterruptedException {
        for (int round = 0; round < ROUNDS_MAX; round++) {
            boolean isDone = true;
            for (String node : order) {
                isDone &= step(node);
                requireOneCluster();
            }
            if (isDone) {
                return true;
            }
        }
        return false;
    }

    // --- the state on disk ---

    public Optional<Identity> identity(String node) {
        try {
            return Identity.read(config(node).state());
        } catch (IOException damaged) {
            throw new AssertionError(damaged);
        }
    }

    public Optional<FolderMarker> marker(String node) throws IOException {
        return FolderMarker.read(config(node).folder());
    }

    public void unmark(String node) throws IOException {
        Files.getFileAttributeView(config(node).folder(), UserDefinedFileAttributeView.class)
                .delete("lockstep");
    }

    public Set<UUID> clusters() {
        Set<UUID> found = new TreeSet<>();
        peers.keySet().forEach(node -> identity(node.value()).ifPresent(one -> found.add(one.cluster())));
        return found;
    }

    public void requireOneCluster() {
        if (clusters().size() > 1) {
            throw new AssertionError("two clusters: " + clusters());
        }
    }

    private Actor actor(String node) {
        Actor actor = actors.get(new NodeId(node));
        if (actor == null) {
            throw new IllegalArgumentException("no such node: " + node);
        }
        return actor;
    }

    private static void delete(Path tree) throws IOException {
        Files.walkFileTree(tree, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException failure)
                    throws IOException {
                Files.delete(directory);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
