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

/// Servers that share nothing but a network. Each is a network namespace with a host name, an address, a folder
/// and a configuration of its own; the bridge between them is in a namespace, too, so that runs do not meet and
/// nothing is left when the namespaces are gone. Only for the superuser. Used by one test thread.
final class Servers implements AutoCloseable {
    private static final AtomicInteger NETWORKS = new AtomicInteger();
    private static final Path HERE = Path.of("/");
    /// A busy disk that discards freed blocks needs minutes for a large folder.
    private static final Duration DELETION_PATIENCE = Duration.ofMinutes(10);

    private final String network = "lockstep-" + ProcessHandle.current().pid() + "-" + NETWORKS.incrementAndGet();
    private final List<Server> all = new ArrayList<>();
    private final Path home;
    private final Thread lastWill = new Thread(this::removeAll);

    private Servers(Path home) {
        this.home = home;
        Runtime.getRuntime().addShutdownHook(lastWill);
    }

    /// Whether this user may make network namespaces on this system.
    static boolean arePossible() throws IOException, InterruptedException {
        try (Servers one = with(1)) {
            return !one.all.isEmpty();
        } catch (IllegalStateException refused) {
            return false;
        }
    }

    /// @param count of servers on which nothing runs yet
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

    /// For tests that hash or encrypt many megabytes, which only the second compiler does quickly.
    static Servers forLargeFiles(int count) throws IOException, InterruptedException {
        Servers servers = with(count);
        servers.all.forEach(Server::useBothCompilers);
        return servers;
    }

    /// One more, connected to all others.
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

    /// For files that belong to none of them.
    Path home() {
        return home;
    }

    /// @param number 1 for the first
    Server server(int number) {
        return all.get(number - 1);
    }

    /// Founds a cluster on the first and lets all others join it.
    void startAll() throws IOException, InterruptedException {
        server(1).start("init", "--folder", server(1).folder().toString());
        for (Server next : all.subList(1, all.size())) {
            next.join(server(1).invite());
        }
    }

    /// Pulls the plug of a server, or puts it in again.
    void connect(Server server, boolean isConnected) throws IOException, InterruptedException {
        Shell.in(HERE, "ip -n " + network + " link set port" + server.number() + (isConnected ? " up" : " down"));
    }

    /// Runs a program where it sees all that goes over the bridge.
    ProcessBuilder onTheBridge(List<String> command) {
        List<String> inside = new ArrayList<>(List.of("ip", "netns", "exec", network));
        inside.addAll(command);
        return new ProcessBuilder(inside);
    }

    /// Waits until these folders are the same, and `lockstep verify` agrees.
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

    /// What all of them wrote.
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
