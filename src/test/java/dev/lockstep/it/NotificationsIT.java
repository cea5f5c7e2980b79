package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Runs the hook service beside each of three nodes, with the webhook from the manual.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class NotificationsIT {
    private static final Duration SOON = Duration.ofMinutes(3);

    private final List<JsonNode> received = new CopyOnWriteArrayList<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final Map<Node, Process> services = new HashMap<>();

    @TempDir
    private Path outside;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachEventIsSentOnceWhicheverServerIsKilled(boolean killsLeader) throws Exception {
        HttpServer webhook = webhook();
        try (LocalCluster cluster = LocalCluster.founded()) {
            for (Node node : cluster.nodes()) {
                startService(node);
            }
            Node victim = killsLeader ? cluster.leader() : cluster.followers().getFirst();
            List<Node> survivors = cluster.nodes().stream()
                    .filter(node -> !node.equals(victim))
                    .toList();
            Node survivor = survivors.getFirst();
            assertThat(Launch.command(outside, "hooks", "test", "--file", "hooks.toml", "--api", victim.http())
                            .code())
                    .isZero();
            assertThat(received.removeFirst().get("subject").asString()).contains("test notification");

            refusals.set(3);
            kill(victim);
            awaitKnown(survivors, "member-down", true);
            assertThat(events("begun", "member-down")).containsExactly(victim.id());
            assertThat(refusals).hasValueLessThan(0);
            Await.until(
                    "the failure is logged",
                    SOON,
                    () -> survivor.logTail().contains(victim.id() + " has not answered"));
            checkDoctor(survivor, victim);

            victim.start();
            startService(victim);
            awaitKnown(survivors, "member-down", false);
            Await.until(
                    "the return is logged",
                    SOON,
                    () -> survivor.logTail().contains("no longer applies: " + victim.id()));
            System.out.println(Files.readString(survivor.log()));

            kill(victim);
            kill(survivors.getLast());
            awaitKnown(List.of(survivor), "no-quorum", true);
            assertThat(events("begun", "no-quorum")).containsExactly("cluster");
            assertThat(events("begun", "member-down")).containsExactly(victim.id());
            assertThat(events("ended", "member-down")).containsExactly(victim.id());
        } finally {
            for (Process service : services.values()) {
                service.destroyForcibly().waitFor();
            }
            webhook.stop(0);
        }
    }

    private void checkDoctor(Node survivor, Node dead) throws IOException, InterruptedException {
        Files.writeString(survivor.folder().resolve("letter"), "confidential");
        Shell.Ended doctor =
                Launch.command(outside, "doctor", "--check", "--report", "report", "--api", survivor.http());

        assertThat(doctor.code()).as(doctor.output()).isEqualTo(8);
        assertThat(doctor.output())
                .contains(dead.id() + " has not answered", "[member-down]")
                .doesNotContain("no problem found");
        assertThat(outside.resolve("report"))
                .content()
                .contains("lockstep_finding{code=\"member-down\"")
                .doesNotContain("confidential");
    }

    private HttpServer webhook() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/hook", exchange -> {
            boolean isAccepted = refusals.getAndDecrement() <= 0;
            JsonNode body = JsonMapper.shared().readTree(exchange.getRequestBody());
            if (isAccepted) {
                received.add(body);
            }
            exchange.sendResponseHeaders(isAccepted ? 204 : 503, -1);
            exchange.close();
        });
        server.start();
        String page = Files.readString(Path.of("docs/monitor.md"));
        String hook = page.substring(page.indexOf("[webhook]"))
                .split("```")[0]
                .replace(
                        "https://chat.example.com",
                        "--noproxy 127.0.0.1 127.0.0.1:" + server.getAddress().getPort());
        Path file = Files.writeString(outside.resolve("hooks.toml"), hook + "delay = \"8s\"\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        return server;
    }

    private void startService(Node node) throws IOException {
        List<String> words =
                List.of("hooks", "run", "--file", "hooks.toml", "--state", node.id(), "--api", node.http());
        services.put(
                node,
                new ProcessBuilder(Launch.program(words))
                        .directory(outside.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(outside.resolve(node.id() + ".log").toFile())
                        .start());
    }

    private void kill(Node node) throws Exception {
        Objects.requireNonNull(services.get(node)).destroyForcibly().waitFor();
        node.kill9();
    }

    /// Waits until each service has sent or skipped the change, so that no repetition can follow.
    private void awaitKnown(List<Node> nodes, String code, boolean applies) {
        for (Node node : nodes) {
            Path sent = outside.resolve(node.id()).resolve("webhook.sent");
            Await.until(
                    node.id() + " has handled " + code,
                    SOON,
                    () -> Files.exists(sent)
                            && JsonMapper.shared()
                                            .readTree(sent)
                                            .get("findings")
                                            .toString()
                                            .contains(code)
                                    == applies);
        }
    }

    private List<String> events(String change, String code) {
        return received.stream()
                .flatMap(one -> one.get(change).valueStream())
                .filter(one -> one.get("code").asString().equals(code))
                .map(one -> one.get("subject").asString())
                .toList();
    }
}
