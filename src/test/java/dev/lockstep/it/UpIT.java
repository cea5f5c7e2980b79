package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// `lockstep up` on servers that share nothing but a network and a secret.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class UpIT {
    private static final Duration SOON = Duration.ofMinutes(3);
    private static final String WITH = "10.0.0.1,10.0.0.2,10.0.0.3";

    private Servers servers;
    private Path secret;

    @RegisterExtension
    private final AfterTestExecutionCallback report =
            test -> test.getExecutionException().ifPresent(_ -> System.err.println(servers.report()));

    @BeforeEach
    void connect() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        servers = Servers.with(5);
        secret = Files.writeString(servers.home().resolve("secret"), "0123456789abcdef".repeat(4) + "\n");
    }

    @AfterEach
    void remove() {
        if (servers != null) {
            servers.close();
        }
    }

    private static String[] up(Server server, Path secret, String... more) {
        String line = "up --folder " + server.folder() + " --with " + WITH + " --secret-file " + secret + " ";
        return (line + String.join(" ", more)).split(" ", 0);
    }

    static IntStream seeds() {
        return IntStream.range(0, Effort.of(1, 1, 50));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void fiveAtOnceFormOneClusterDespiteCutsAndKills(int seed) throws Exception {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        Server[] all = IntStream.rangeClosed(1, 5).mapToObj(servers::server).toArray(Server[]::new);
        for (Server server : all) {
            Files.writeString(server.folder().resolve("of " + server), "there before");
            server.begin(up(server, secret));
        }
        // Each trouble comes as soon as one of the machines has reached the next stage.
        for (String stage : List.of("keys", "founding", "identity", "incarnation")) {
            Server killed = all[random.nextInt(all.length)];
            Server cutOff = all[random.nextInt(all.length)];
            Await.until(
                    "a machine has the file " + stage,
                    SOON,
                    () -> List.of(all).stream()
                            .anyMatch(one -> Files.exists(one.state().resolve(stage))));
            servers.connect(cutOff, false);
            killed.kill();
            killed.begin(up(killed, secret));
            Await.until(killed + " says something", SOON, () -> !killed.log().isEmpty());
            servers.connect(cutOff, true);
        }
        Servers.awaitSame(SOON, all);
        awaitMembers(all[0], 3, 2);
        assertThat(all[4].folder().toFile().list()).hasSize(all.length);
    }

    @Test
    void machinesComeAndGo() throws Exception {
        Server one = servers.server(1);
        Server two = servers.server(2);
        Server three = servers.server(3);
        Server four = servers.server(4);
        three.begin(up(three, secret));
        three.awaitLine("waiting for a member, or for all machines");
        two.begin(up(two, secret));
        one.start(up(one, secret));
        four.start(up(four, secret));
        Files.writeString(four.folder().resolve("file"), "a reader writes");
        Servers.awaitSame(SOON, four, one, two, three);
        awaitMembers(one, 3, 1);

        assertThat(one.done(up(one, secret))).contains("nothing changed");
        assertThat(one.done(up(one, secret, "--history-age", "400d"))).contains("changed the settings");
        assertThat(one.done(up(one, secret))).contains("nothing changed");
        assertThat(one.configuration()).content().contains("history-age = \"400d\"");
        strangersStayOut(servers.server(5));

        one.kill();
        one.shell("rm -r shared .lockstep lockstep.toml");
        one.begin(up(one, secret));
        Await.until("the file is back", SOON, () -> Files.exists(one.folder().resolve("file")));
        awaitMembers(two, 3, 1);

        Files.writeString(three.folder().resolve("last words"), "saved just before it leaves");
        assertThat(three.done("leave")).endsWith("server3 is no member any more");
        assertThat(three.done("leave")).contains("nothing changed");
        Await.until(
                "its last file arrives", SOON, () -> Files.exists(two.folder().resolve("last words")));
        awaitMembers(two, 3, 0);
        three.awaitEnd();
        assertThat(three.run(up(three, secret)).output()).contains("was removed from the cluster");
        two.kill();
        Files.writeString(four.folder().resolve("later"), "the new voters are a majority");
        Await.until("the file arrives", SOON, () -> Files.exists(one.folder().resolve("later")));
    }

    private void strangersStayOut(Server five) throws IOException, InterruptedException {
        Path other = Files.writeString(servers.home().resolve("other"), "fedcba9876543210".repeat(4));
        Shell.Ended stranger = five.run(up(five, other, "--timeout", "1"));
        assertThat(stranger.output()).contains("no secret in common");
        assertThat(stranger.code()).isEqualTo(4);
        assertThat(five.state()).doesNotExist();

        five.begin(up(five, secret, "--id", "server4"));
        five.awaitLine("the cluster has a node server4");
        five.stop();
    }

    private static void awaitMembers(Server asked, int voters, int readers) {
        Await.until(voters + " vote and " + readers + " read", SOON, () -> {
            List<String> lines = asked.run("members").output().lines().toList();
            return lines.size() == voters + readers
                    && lines.stream().filter(line -> line.contains(" votes ")).count() == voters
                    && lines.stream().filter(line -> line.contains(" reads ")).count() == readers;
        });
    }
}
