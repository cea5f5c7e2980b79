package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.json.JsonMapper;

/// Tests a cluster of three servers that was set up with the commands in `docs/servers.md`. The tests share the
/// cluster, and each test leaves it with the same three members.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.MethodName.class)
final class ServersIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    private static Servers servers;
    private static Server one;
    private static Server two;
    private static Server three;
    private static String used = "";

    @RegisterExtension
    private static final AfterTestExecutionCallback REPORT =
            test -> test.getExecutionException().ifPresent(_ -> System.err.println(servers.report()));

    /// Sets up the cluster, and prints the time from the first command until a file is on all three servers.
    @BeforeAll
    static void startThree() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        servers = Servers.with(3);
        one = servers.server(1);
        two = servers.server(2);
        three = servers.server(3);
        Files.writeString(one.folder().resolve("first"), "there before");
        long start = System.nanoTime();
        one.start("init", "--folder", one.folder().toString());
        used = one.invite();
        two.join(used);
        three.join(two.invite());
        Await.until(
                "the file is on the third server",
                SOON,
                () -> Files.exists(three.folder().resolve("first")));
        System.out.printf("from nothing to three servers: %.1f s%n", (System.nanoTime() - start) / 1e9);
    }

    @AfterAll
    static void remove() {
        if (servers != null) {
            servers.close();
        }
    }

    @Test
    void editOnEachServerReachesAllOtherServers() throws Exception {
        for (Server server : new Server[] {one, two, three}) {
            Files.writeString(server.folder().resolve("of " + server), "of " + server);
        }
        Servers.awaitSame(SOON, one, two, three);
        assertThat(two.folder()).isDirectoryContaining("glob:**of server1").isDirectoryContaining("glob:**of server3");
        assertThat(one.log() + two.log() + three.log()).doesNotContain("refused");
    }

    @Test
    void logNamesTheStartTheCredentialsAndTheRewinds() throws Exception {
        String secret = one.done("access", "add", "logged", "--role", "read");
        one.done("access", "remove", "logged");
        Path file = Files.createDirectory(one.folder().resolve("rewound")).resolve("file");
        one.done("sync");
        String before = JsonMapper.shared()
                .readTree(one.done("status", "--json"))
                .path("commitIndex")
                .asString();
        Files.writeString(file, "new");
        one.done("sync");
        one.done("rewind", "rewound", "--to", before, "--yes");

        assertThat(one.log())
                .contains(
                        "the node has started node=\"server1\" version=",
                        "a member was added",
                        "a credential was created for this server name=\"logged\" by=",
                        "a credential was revoked name=\"logged\"",
                        "a rewind has started path=\"rewound\"")
                .doesNotContain(secret);
    }

    /// A server loses its disk, and joins again with an empty one.
    @Test
    void lostServerIsReplacedUsingThePrintedCommand() throws Exception {
        Files.writeString(two.folder().resolve("before"), "the disk was lost");
        Servers.awaitSame(SOON, one, two, three);
        two.kill();
        two.shell("rm -r shared/* .lockstep");
        String command = one.done("members", "replace", "server2");
        Files.writeString(three.folder().resolve("meanwhile"), "two go on");
        two.join(command);
        Servers.awaitSame(SOON, one, two, three);
        assertThat(two.folder().resolve("before")).hasContent("the disk was lost");
        assertThat(one.done("members"))
                .contains("server1", "server2", "server3")
                .doesNotContain("learns");
    }

    /// Each refusal produces a message on the refused server, and a log line on the member that refuses it.
    @Test
    void unauthorizedJoinsAreRefusedWithTheReason() throws Exception {
        Server four = servers.add();
        assertRefused(four, used, "already been used or has expired");
        String token = one.invite();
        char last = token.charAt(token.length() - 1);
        assertRefused(
                four,
                token.substring(0, token.length() - 1) + (last == '0' ? '1' : '0'),
                "already been used or has expired");
        assertRefused(
                four, token.replace(one.address(), three.address()), "answers at the address of the node with key");
        assertRefused(four, token, "the cluster already has a node server2", "--id", "server2");
        assertThat(one.log())
                .contains(
                        "a peer was refused",
                        four.address() + " with key",
                        "already been used or has expired",
                        "has a node");

        String answer =
                one.shell("exec 3<>/dev/tcp/" + two.address() + "/8001; echo in plain text >&3; cat <&3 | wc -c");
        assertThat(answer.strip()).as("bytes that answer plain text").isEqualTo("0");
        assertThat(one.done("members")).doesNotContain("server4");
    }

    private static void assertRefused(Server newcomer, String invitation, String reason, String... more)
            throws Exception {
        Shell.Ended ended = newcomer.run(newcomer.joining(invitation, more));
        assertThat(ended.code()).as(ended.output()).isEqualTo(1);
        assertThat(ended.output()).contains(reason);
    }

    /// An administrator has mixed up two addresses. The cluster must not count one server as two members.
    @Test
    void serverAtTheAddressOfAnotherMemberIsRefused() throws Exception {
        one.done("members", "address", "server3", two.address() + ":8001");
        Await.until("it is told", SOON, () -> one.log().contains("answers at the address of the node with key"));
        one.done("members", "address", "server3", three.address() + ":8001");
        Servers.awaitSame(SOON, one, two, three);
    }
}
