package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.PortHolder;
import dev.lockstep.disk.state.PortPurpose;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Runs the nodes of a cluster on this machine, one process each, with all folders in one parent directory. Nodes
/// are numbered from 1. Any thread may call [#stop()], but all other methods must be called from a single thread.
final class LocalNodes {
    /// How long to wait for a node to start. On a very busy machine, three nodes without an ahead-of-time cache
    /// can take a minute.
    private static final long READY_SECONDS = 300;

    private static final long STOP_SECONDS = 10;
    private static final int LOG_LINES_SHOWN = 5;

    private final Path data;
    private final List<Integer> peerPorts;
    private final List<Integer> apiPorts;
    private final List<String> options;
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private volatile boolean isStopping;

    /// @param data      the parent directory of the nodes' folders
    /// @param peerPorts the port on which each node accepts connections from other nodes
    /// @param apiPorts  the API port of each node
    /// @param options   additional command-line options for every node
    LocalNodes(Path data, List<Integer> peerPorts, List<Integer> apiPorts, List<String> options) {
        this.data = data;
        this.peerPorts = List.copyOf(peerPorts);
        this.apiPorts = List.copyOf(apiPorts);
        this.options = List.copyOf(options);
    }

    /// Returns a temporary cluster that uses free ports. Its nodes are not started yet.
    static LocalNodes temporary(Path data, int size) throws IOException {
        List<Integer> ports = new ArrayList<>();
        while (ports.size() < 2 * size) {
            int port = freePort();
            if (!ports.contains(port)) {
                ports.add(port);
            }
        }
        return new LocalNodes(data, ports.subList(0, size), ports.subList(size, 2 * size), List.of());
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    int size() {
        return peerPorts.size();
    }

    Path folder(int node) {
        return data.resolve("node" + node);
    }

    int apiPort(int node) {
        return apiPorts.get(node - 1);
    }

    Process process(int node) {
        return processes.get(node - 1);
    }

    ApiClient api(int node) {
        return ApiClient.at(new Address("127.0.0.1", apiPort(node)));
    }

    boolean isStopping() {
        return isStopping;
    }

    void requirePorts() throws StartRefused {
        for (int node = 1; node <= size(); node++) {
            PortHolder.real()
                    .requireFree(
                            PortPurpose.RAFT.setBy("--raft-port"), new Address("127.0.0.1", peerPorts.get(node - 1)));
            PortHolder.real()
                    .requireFree(PortPurpose.HTTP.setBy("--http-port"), new Address("127.0.0.1", apiPort(node)));
        }
    }

    List<String> arguments(int node) {
        List<String> peers = new ArrayList<>();
        for (int peer = 1; peer <= size(); peer++) {
            peers.add("node" + peer + "=127.0.0.1:" + peerPorts.get(peer - 1));
        }
        List<String> arguments = new ArrayList<>(List.of(
                "node",
                "--id",
                "node" + node,
                "--folder",
                folder(node).toString(),
                "--peers",
                String.join(",", peers),
                "--http",
                "127.0.0.1:" + apiPort(node)));
        arguments.addAll(options);
        return arguments;
    }

    /// Starts all nodes, and waits until they are ready.
    ///
    /// @return false if a node failed to start (the failure is printed on standard error), or if [#stop()] was
    ///     called
    boolean start() throws IOException, InterruptedException {
        for (int node = 1; node <= size(); node++) {
            processes.add(launch(node));
        }
        int unready;
        ApiClient first = api(1);
        try (ProgressLine _ = new ProgressLine(() -> "starting; " + first.work())) {
            unready = awaitReady();
        }
        if (unready != 0 && !isStopping) {
            System.err.println("lockstep: node" + unready + " did not start; the last lines of " + log(unready) + ":");
            lastLines(log(unready)).forEach(line -> System.err.println("  " + line));
        }
        return unready == 0;
    }

    /// Waits until all nodes are ready, or until any node exits. The timeout applies only to nodes whose API does
    /// not respond.
    ///
    /// @return 0 if all nodes are ready, otherwise the number of a node that has exited or does not respond
    private int awaitReady() throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READY_SECONDS);
        for (int node = 1; node <= size(); node++) {
            while (!isReady(node)) {
                if (api(node).answers()) {
                    // The node is still scanning its folder, which may be large, so extend the deadline.
                    deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READY_SECONDS);
                }
                OptionalInt ended = IntStream.rangeClosed(1, size())
                        .filter(one -> !process(one).isAlive())
                        .findFirst();
                if (isStopping || ended.isPresent() || System.nanoTime() - deadline > 0) {
                    return ended.orElse(node);
                }
                process(node).waitFor(50, TimeUnit.MILLISECONDS);
            }
        }
        return 0;
    }

    private Process launch(int node) throws IOException {
        Path log = log(node);
        Files.createDirectories(log.toAbsolutePath().getParent());
        List<String> command = new ArrayList<>(Jvm.NODE.command());
        command.addAll(arguments(node));
        // If this process exits for any reason, the node's standard input is closed and the node stops.
        command.add("--stop-at-end-of-input");
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("MALLOC_ARENA_MAX", "2");
        return builder.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    private Path log(int node) {
        return data.resolve(".lockstep").resolve("node" + node).resolve("log");
    }

    private boolean isReady(int node) throws InterruptedException {
        try {
            return api(node).quietly("/readyz").statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    private static List<String> lastLines(Path log) throws IOException {
        List<String> lines = Files.readAllLines(log);
        return lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
    }

    /// Stops all nodes, and returns whether any node was still running.
    boolean stop() {
        isStopping = true;
        List<Process> alive = processes.stream().filter(Process::isAlive).toList();
        alive.forEach(Process::destroy);
        for (Process process : alive) {
            try {
                if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                }
            } catch (InterruptedException interrupted) {
                process.destroyForcibly();
            }
        }
        return !alive.isEmpty();
    }
}
