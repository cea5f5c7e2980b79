package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.core.ConditionTimeoutException;

/// Simulated servers that share only a network. Each server is a network namespace with its own host name,
/// address, folder and configuration. The bridge that connects them is also in a namespace, so that test runs do
/// not interfere with each other and leave nothing behind. Requires root. Not thread-safe.
final class Servers implements AutoCloseable {
    private static final AtomicInteger NETWORKS = new AtomicInteger();
    private static final Path HERE = Path.of("/");
    /// The timeout for deleting the servers' files. Deleting a large folder takes minutes on a busy disk that
    /// discards (trims) freed blocks.
    private static final Duration DELETION_PATIENCE = Duration.ofMinutes(10);

    private final String network = "lockstep-" + ProcessHandle.current().pid() + "-" + NETWORKS.incrementAndGet();
    private final List<Server> all = new ArrayList<>();
    private final Path home;
    private final Thread lastWill = new Thread(this::removeAll);

    private Servers(Path home) {
        this.home = home;
        Runtime.getRuntime().addShutdownHook(lastWill);
    }

    /// Returns whether the current user can create network namespaces on this system.
    static boolean arePossible() throws IOException, InterruptedException {
        try (Servers one = with(1)) {
            return !one.all.isEmpty();
        } catch (IllegalStateException refused) {
            return false;
        }
    }

    /// @param count the number of servers; no node runs on them yet
    static Servers with(int count) throws IOException, InterruptedException {
        Servers servers =
                new Servers(Files.createTempDirectory("lockstep-servers").toRealPath());
        try {
            Shell.in(
                    HERE,
                    "ip netns add %1$s; ip -n %1$s link add hub type bridge; ip -n %1$s link set hub up"
                            .formatted(servers.network));
            for (int i = 0; i < count; i++) {
                servers.add();
            }
            return servers;
        } catch (IOException | InterruptedException | RuntimeException refused) {
            servers.close();
            throw refused;
        }
    }

    /// Creates servers for tests that hash or encrypt many megabytes, which is fast only with the optimizing JIT
    /// compiler.
    static Servers forLargeFiles(int count) throws IOException, InterruptedException {
        Servers servers = with(count);
        servers.all.forEach(Server::useBothCompilers);
        return servers;
    }

    /// Adds a server that is connected to all other servers.
    Server add() throws IOException, InterruptedException {
        int number = all.size() + 1;
        Server server = new Server(home, network + "-" + number, number);
        all.add(server);
        Shell.in(HERE, """
                ip netns add %1$s
                ip -n %2$s link add port%3$d type veth peer name eth0 netns %1$s
                ip -n %2$s link set port%3$d master hub up
                ip -n %1$s link set lo up
                ip -n %1$s link set eth0 up
                """.formatted(server.namespace(), network, number));
        server.moveTo(number);
        return server;
    }

    /// Returns a directory for files that do not belong to any one server.
    Path home() {
        return home;
    }

    /// @param number the number of the server, starting at 1
    Server server(int number) {
        return all.get(number - 1);
    }

    /// Creates a cluster on the first server, and makes all other servers join it.
    void startAll() throws IOException, InterruptedException {
        server(1).start("init", "--folder", server(1).folder().toString());
        for (Server next : all.subList(1, all.size())) {
            next.join(server(1).invite());
        }
    }

    /// Disconnects a server from the network, or reconnects it.
    void connect(Server server, boolean isConnected) throws IOException, InterruptedException {
        Shell.in(HERE, "ip -n " + network + " link set port" + server.number() + (isConnected ? " up" : " down"));
    }

    /// Prepares a command to run in the network namespace of the bridge. There, the command can see all traffic
    /// between the servers.
    ProcessBuilder onTheBridge(List<String> command) {
        List<String> inside = new ArrayList<>(List.of("ip", "netns", "exec", network));
        inside.addAll(command);
        return new ProcessBuilder(inside);
    }

    /// Waits until the folders of these servers are identical and `lockstep verify` confirms it.
    static void awaitSame(Duration atMost, Server... servers) {
        AtomicReference<String> why = new AtomicReference<>("");
        try {
            Await.until("all folders are the same", atMost, () -> {
                why.set(whatDiffers(servers));
                return why.get().isEmpty();
            });
        } catch (ConditionTimeoutException late) {
            throw new AssertionError("not the same after " + atMost + ": " + why.get(), late);
        }
    }

    private static String whatDiffers(Server... servers) throws IOException, InterruptedException {
        TreeImage first = TreeImage.ofFolder(servers[0].folder());
        List<String> lines = new ArrayList<>();
        for (Server server : servers) {
            lines.addAll(
                    first.differences(servers[0].toString(), TreeImage.ofFolder(server.folder()), server.toString()));
        }
        if (!lines.isEmpty()) {
            return String.join("\n  ", lines);
        }
        Shell.Ended verified = servers[0].run("verify");
        return verified.code() == 0 ? "" : verified.output();
    }

    /// Returns the output of the nodes on all servers.
    String report() {
        return String.join("\n", all.stream().map(Server::log).toList());
    }

    private void removeAll() {
        try {
            for (Server server : all) {
                server.kill();
                Shell.in(HERE, "ip netns del " + server.namespace() + " || true");
            }
            Shell.in(HERE, "ip netns del " + network + " || true");
            Shell.run(HERE, List.of("rm", "-rf", home.toString()), DELETION_PATIENCE);
        } catch (IOException failed) {
            System.err.println("left behind: " + network + ", " + home + ": " + failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        removeAll();
        Runtime.getRuntime().removeShutdownHook(lastWill);
    }
}
