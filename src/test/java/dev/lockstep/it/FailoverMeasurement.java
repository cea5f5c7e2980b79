package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/// Measures the failover time. The leader is killed, and a file is immediately written on one surviving node. The
/// time runs from the kill until the file appears on the other surviving node.
final class FailoverMeasurement {
    private static final int ROUNDS = 20;

    private final LocalCluster cluster;
    private final Area area;

    FailoverMeasurement(LocalCluster cluster, Area area) {
        this.cluster = cluster;
        this.area = area;
    }

    /// Kills the leader once, and returns the failover time. Ten files are written before the kill, and the
    /// measured file right after it. When the method returns, all nodes are running again and their folders are
    /// identical.
    Duration round(int number) throws IOException, InterruptedException {
        Node leader = cluster.leader();
        List<Node> survivors = cluster.followers();
        Node writer = survivors.get(0);
        Node reader = survivors.get(1);
        for (int i = 0; i < 10; i++) {
            area.write(writer, "before" + number + "-" + i, "before the kill " + i);
        }
        leader.kill9();
        long killed = System.nanoTime();
        area.write(writer, "probe" + number, "probe " + number);
        Path arriving = area.on(reader).resolve("probe" + number);
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> Files.exists(arriving));
        Duration taken = Duration.ofNanos(System.nanoTime() - killed);
        leader.start();
        cluster.awaitReady();
        cluster.awaitSame(Duration.ofMinutes(1));
        return taken;
    }

    /// Returns a quantile of the durations. For example, a `share` of 0.5 returns the median.
    static Duration quantile(List<Duration> durations, double share) {
        List<Duration> sorted = durations.stream().sorted().toList();
        return sorted.get((int) Math.ceil(share * sorted.size()) - 1);
    }

    /// Run this manually: `java -cp ... dev.lockstep.it.FailoverMeasurement [rounds]`.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        int rounds = arguments.length > 0 ? Integer.parseInt(arguments[0]) : ROUNDS;
        try (LocalCluster cluster = LocalCluster.founded()) {
            FailoverMeasurement measurement = new FailoverMeasurement(cluster, Area.open(cluster, "failover"));
            List<Duration> taken = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                taken.add(measurement.round(round));
                System.out.println("round " + round + ": " + taken.getLast().toMillis() + " ms");
            }
            System.out.printf(
                    "%d kills: median %d ms, p99 %d ms%n",
                    rounds,
                    quantile(taken, 0.5).toMillis(),
                    quantile(taken, 0.99).toMillis());
        }
    }
}
