package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.base.text.Words;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.cli.config.HistoryOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lockstep demo`, which runs a local cluster with one process for each node.
@Command(name = "demo", description = "Run a whole cluster on this machine in the foreground. Ctrl-C stops it.")
public final class DemoCommand implements Callable<Integer> {
    private static final int NODES_MAX = 9;
    private static final int PORT_MAX = 65_535;
    private static final Path DATA = Path.of("data");

    @Option(names = "--nodes", description = "Number of nodes (default: ${DEFAULT-VALUE}).")
    private int nodes = 3;

    @Option(
            names = "--data",
            description = "Directory in which the nodes' folders are created (default: ${DEFAULT-VALUE}).")
    private Path data = DATA;

    @Option(
            names = "--raft-port",
            description = "First port for connections between the nodes (default: ${DEFAULT-VALUE}).")
    private int raftPort = 8001;

    @Option(names = "--http-port", description = "First port for the API (default: ${DEFAULT-VALUE}).")
    private int httpPort = 9001;

    @Mixin
    private HistoryOptions history = new HistoryOptions();

    private volatile boolean isClaimed;

    @Override
    public Integer call() throws InterruptedException {
        if (nodes < 1 || nodes > NODES_MAX) {
            LogFormat.tell("--nodes must be 1 to " + NODES_MAX);
            return ExitCode.WRONG_USAGE;
        }
        if (!isPortRange(raftPort) || !isPortRange(httpPort) || Math.abs(raftPort - httpPort) < nodes) {
            LogFormat.tell("--raft-port and --http-port must be 1 to " + (PORT_MAX - nodes + 1)
                    + ", and the two ports must differ by at least " + nodes);
            return ExitCode.WRONG_USAGE;
        }
        List<String> options;
        try {
            options = history.arguments();
        } catch (InvalidConfiguration malformed) {
            LogFormat.tell(String.valueOf(malformed.getMessage()));
            return ExitCode.WRONG_USAGE;
        }
        DemoRecord demo = new DemoRecord(data, nodes, raftPort, httpPort);
        LocalNodes cluster = new LocalNodes(data, ports(raftPort), ports(httpPort), options);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(cluster, demo)));
        try {
            demo.requireSameOptions();
            demo.requireNoneRunning();
            cluster.requirePorts();
            demo.claim();
            isClaimed = true;
            System.out.println("starting " + Words.count(nodes, "node") + " ...");
            long startedNanos = System.nanoTime();
            if (!cluster.start()) {
                return ExitCode.FAILED;
            }
            printReady(cluster, (System.nanoTime() - startedNanos) / 1e9);
            return watch(cluster);
        } catch (StartRefused | IOException refused) {
            LogFormat.tell(String.valueOf(refused.getMessage()));
            return ExitCode.FAILED;
        }
    }

    private boolean isPortRange(int first) {
        return first >= 1 && first + nodes - 1 <= PORT_MAX;
    }

    private List<Integer> ports(int first) {
        return IntStream.range(first, first + nodes).boxed().toList();
    }

    private void printReady(LocalNodes cluster, double seconds) throws IOException, InterruptedException {
        String leader = Objects.requireNonNullElse(cluster.api(1).status().leader(), "none");
        System.out.printf(Locale.ROOT, "ready after %.1f s%n%n", seconds);
        for (int i = 1; i <= nodes; i++) {
            System.out.printf(
                    "  node%d   folder %s   API http://127.0.0.1:%d   pid %d%s%n",
                    i,
                    cluster.folder(i),
                    cluster.apiPort(i),
                    cluster.process(i).pid(),
                    leader.equals("node" + i) ? "   leader" : "");
        }
        String where = data.equals(DATA) ? "" : " --data " + data;
        System.out.printf("%nTry in another terminal:%n%n");
        System.out.println("  echo \"Hello World!\" > " + data.resolve("node1/hello.txt"));
        System.out.println("  cat " + data + "/node*/hello.txt");
        System.out.println("  ./lockstep status" + where);
        System.out.println("  ./lockstep verify" + where);
        if (nodes > 2) {
            System.out.println("  kill -9 " + cluster.process(1).pid()
                    + "        # simulates a crash of node1; the other nodes keep working");
        }
        System.out.println();
        System.out.println("Ctrl-C stops all nodes and keeps their data. Run the same command to restart them.");
    }

    private static int watch(LocalNodes cluster) throws InterruptedException {
        Set<Process> reported = new HashSet<>();
        while (reported.size() < cluster.size()) {
            for (int i = 1; i <= cluster.size(); i++) {
                Process process = cluster.process(i);
                if (!process.isAlive() && !cluster.isStopping() && reported.add(process)) {
                    System.out.println("node" + i + " exited with status " + process.exitValue()
                            + "; to start it again, run this in another terminal:");
                    System.out.println("  ./lockstep " + String.join(" ", cluster.arguments(i)));
                }
            }
            TimeUnit.MILLISECONDS.sleep(200);
        }
        LogFormat.tell("all nodes have exited");
        return ExitCode.FAILED;
    }

    private void stop(LocalNodes cluster, DemoRecord demo) {
        boolean isAnyStopped = cluster.stop();
        if (isClaimed) {
            demo.release();
        }
        if (isAnyStopped) {
            System.out.println("all nodes have ended; what they hold stays in " + data);
        }
    }
}
