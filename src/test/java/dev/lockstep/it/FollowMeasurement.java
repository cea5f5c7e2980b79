package dev.lockstep.it;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Measures two things about long polling of `/v1/changes`: the delay until a waiting client learns that a file
/// has arrived, and the processor time that the node spends on waiting clients.
final class FollowMeasurement {
    private static final int WARM_UP_EDITS = 1000;
    private static final int EDITS = 500;
    private static final int CLIENTS = 100;
    private static final int WAIT_SECONDS = 18;
    private static final long LOOK_NANOS = 100_000;

    private final Node writer;
    private final Node reader;
    private long index;
    private int edits;

    private FollowMeasurement(Node writer, Node reader) {
        this.writer = writer;
        this.reader = reader;
    }

    /// @param placed collects the time from each edit until the file is in the other node's folder
    /// @param told   collects the time from each edit until the waiting client receives the change
    private void edit(int times, List<Duration> placed, List<Duration> told) throws Exception {
        index = ask("/v1/changes").get("index").asLong();
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < times; i++) {
                Path file = Path.of("f" + edits % 20);
                byte[] content = "%-100d".formatted(++edits).getBytes(StandardCharsets.UTF_8);
                Future<Long> change = clients.submit(this::awaitChange);
                long start = System.nanoTime();
                Files.write(writer.folder().resolve(file), content);
                awaitContent(reader.folder().resolve(file), content);
                placed.add(Duration.ofNanos(System.nanoTime() - start));
                told.add(Duration.ofNanos(change.get() - start));
            }
        }
    }

    private long awaitChange() throws IOException, InterruptedException {
        while (true) {
            JsonNode answer = ask("/v1/changes?wait=4&since=" + index);
            long nowNanos = System.nanoTime();
            index = answer.get("index").asLong();
            if (!answer.get("changes").isEmpty()) {
                return nowNanos;
            }
        }
    }

    private JsonNode ask(String question) throws IOException, InterruptedException {
        return JsonMapper.shared().readTree(reader.httpApi().get(question).body());
    }

    private static void awaitContent(Path file, byte[] content) throws IOException {
        while (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }

    /// @return the fraction of one core that the polled node uses while the clients wait and no file changes
    private double rest(int clients) throws Exception {
        try (ExecutorService waiting = Executors.newVirtualThreadPerTaskExecutor()) {
            Duration before = reader.processorTime();
            long start = System.nanoTime();
            for (int i = 0; i < clients; i++) {
                Future<?> _ = waiting.submit(
                        () -> reader.httpApi().bytes("/v1/changes?wait=" + WAIT_SECONDS + "&since=" + index));
            }
            TimeUnit.SECONDS.sleep(WAIT_SECONDS);
            return (double) reader.processorTime().minus(before).toNanos() / (System.nanoTime() - start);
        }
    }

    private static void report(String what, List<Duration> taken) {
        System.out.printf(
                "%s: p50 %.2f ms, p99 %.2f ms%n",
                what,
                FailoverMeasurement.quantile(taken, 0.5).toNanos() / 1e6,
                FailoverMeasurement.quantile(taken, 0.99).toNanos() / 1e6);
    }

    /// Run this manually: `java -cp ... dev.lockstep.it.FollowMeasurement`.
    public static void main(String[] arguments) throws Exception {
        try (LocalCluster cluster = LocalCluster.founded()) {
            FollowMeasurement measurement =
                    new FollowMeasurement(cluster.leader(), cluster.followers().getFirst());
            measurement.edit(WARM_UP_EDITS, new ArrayList<>(), new ArrayList<>());
            List<Duration> placed = new ArrayList<>();
            List<Duration> told = new ArrayList<>();
            measurement.edit(EDITS, placed, told);
            report("from the edit to the file", placed);
            report("from the edit to the change", told);
            measurement.rest(CLIENTS);
            System.out.printf("no client: %.2f %% of a core%n", 100 * measurement.rest(0));
            System.out.printf("%d clients: %.2f %% of a core%n", CLIENTS, 100 * measurement.rest(CLIENTS));
        }
    }
}
