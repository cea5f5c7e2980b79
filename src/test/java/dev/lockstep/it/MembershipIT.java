package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests servers that join, leave, change their address or are partitioned, while users work in the folders.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class) // tests whose cluster can be reused run first
final class MembershipIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    /// The exit status that tells systemd not to restart the service, because an administrator has to act.
    private static final int NEEDS_OPERATOR = 7;

    /// The cluster that the next test can reuse. The field is set only if the previous test passed without
    /// changing the members.
    private static @Nullable Servers reusable;

    private Servers servers;
    private Server one;
    private Server two;
    private Server three;

    @RegisterExtension
    private final AfterTestExecutionCallback report =
            test -> test.getExecutionException().ifPresent(_ -> System.err.println(servers.report()));

    @BeforeEach
    void startThree() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        Servers running = reusable;
        reusable = null;
        servers = running == null ? Servers.with(3) : running;
        one = servers.server(1);
        two = servers.server(2);
        three = servers.server(3);
        if (running == null) {
            servers.startAll();
        }
    }

    @AfterEach
    void remove() {
        if (servers != null && reusable == null) {
            servers.close();
        }
    }

    @AfterAll
    static void removeReusable() {
        if (reusable != null) {
            reusable.close();
            reusable = null;
        }
    }

    private void leaveToNextTest() {
        reusable = servers;
    }

    private static void write(Server server, String name, String text) throws IOException {
        Files.writeString(server.folder().resolve(name), text);
    }

    private Server leader() throws Exception {
        String status = one.isAlive() ? one.done("status") : two.done("status");
        for (Server server : List.of(one, two, three)) {
            if (Pattern.compile("(?m)^" + server + " +leader").matcher(status).find()) {
                return server;
            }
        }
        throw new AssertionError("no leader: " + status);
    }

    @Test
    @Order(1)
    void editsOnBothSidesOfANetworkPartitionAreKept() throws Exception {
        write(one, "common", "before");
        Servers.awaitSame(SOON, one, two, three);
        Server alone = leader();
        List<Server> others = new ArrayList<>(List.of(one, two, three));
        others.remove(alone);
        servers.connect(alone, false);
        Ledger ledger = new Ledger();
        for (Server server : List.of(alone, others.get(0))) {
            ledger.writtenUnseen("common", ("of " + server).getBytes(StandardCharsets.UTF_8));
            write(server, "common", "of " + server);
            write(server, "only " + server, "new");
        }
        String first = "only " + others.get(0);
        Await.until(
                "the two connected servers still replicate",
                SOON,
                () -> Files.exists(others.get(1).folder().resolve(first)));
        assertThat(alone.run("sync", "--timeout", "2").code()).isNotZero();
        servers.connect(alone, true);
        Servers.awaitSame(SOON, one, two, three);
        TreeImage image = TreeImage.ofFolder(one.folder());
        ledger.assertKept(image, "server1");
        assertThat(image.items()).containsKeys("only%20" + alone, "only%20" + others.get(0));
        leaveToNextTest();
    }

    @Test
    void serverWithExistingFilesJoinsWhileOtherServersWrite() throws Exception {
        int files = Effort.of(400, 10_000);
        Server four = servers.add();
        Ledger ledger = new Ledger();
        for (int i = 0; i < files; i++) {
            boolean isSame = i % 2 == 0;
            put(ledger, one, "f" + i, "content " + i);
            put(ledger, four, i % 4 == 3 ? "only" + i : "f" + i, isSame ? "content " + i : "another " + i);
        }
        Servers.awaitSame(SOON, one, two, three);
        try (Rhythm _ = Rhythm.start(
                Duration.ofMillis(Effort.of(40, 10)),
                Integer.MAX_VALUE,
                i -> write(i % 2 == 0 ? one : two, "load" + i % 2, "version " + i))) {
            four.beginToJoin(one.invite());
            Pattern votes = Pattern.compile("server4 .* votes");
            Await.byCommand(
                    "server4 votes",
                    SOON,
                    () -> votes.matcher(one.done("members")).find());
        }
        // When the new server becomes a voter, it must already have all files that existed before it joined.
        TreeImage joined = TreeImage.ofFolder(four.folder());
        assertThat(joined.items()).hasSizeGreaterThanOrEqualTo(files + files / 4);
        ledger.assertKept(joined, "server4");
        assertThat(four.log())
                .containsPattern(files / 2 + "  identical")
                .containsPattern(files / 4 + "  only here")
                .containsPattern(files / 4 + "  different")
                .containsPattern(" 0  deleted");
        Servers.awaitSame(SOON, one, two, three, four);
        ledger.assertKept(TreeImage.ofFolder(one.folder()), "server1");
    }

    private static void put(Ledger ledger, Server server, String name, String text) throws IOException {
        ledger.writtenUnseen(name, text.getBytes(StandardCharsets.UTF_8));
        write(server, name, text);
    }

    /// The server is removed while it is partitioned from the cluster, and its user continues to work.
    @Test
    void removedServerCannotReconnectButKeepsTheLocalFiles() throws Exception {
        write(one, "common", "before");
        Servers.awaitSame(SOON, one, two, three);
        Server removed = leader();
        List<Server> staying = new ArrayList<>(List.of(one, two, three));
        staying.remove(removed);
        servers.connect(removed, false);
        assertThat(staying.getFirst().done("members", "remove", removed.toString()))
                .contains("no member any more");
        assertThat(staying.getLast().done("members", "remove", removed.toString()))
                .contains("lockstep: nothing changed: " + removed);
        assertThat(staying.getLast().run("members", "remove", "stranger").output())
                .contains("stranger is not a member; members are");
        write(removed, "own", "of the removed one");
        write(staying.getFirst(), "common", "after");
        servers.connect(removed, true);
        assertThat(removed.awaitEnd()).contains(removed + " was removed from the cluster");
        assertThat(removed.exitStatus()).isEqualTo(NEEDS_OPERATOR);
        for (String command : List.of("status", "doctor")) {
            assertThat(removed.run(command).output())
                    .contains(removed + " was removed from the cluster")
                    .doesNotContain("start it", "start the node:");
        }
        removed.begin("node");
        assertThat(removed.awaitEnd()).contains(removed + " was removed from the cluster");
        assertThat(removed.exitStatus()).isEqualTo(NEEDS_OPERATOR);
        assertThat(staying.getFirst().log() + staying.getLast().log())
                .contains("a peer was refused", "is that of no member");
        Servers.awaitSame(SOON, staying.toArray(Server[]::new));
        assertThat(removed.folder().resolve("common")).hasContent("before");
        assertThat(staying.getFirst().folder().resolve("own")).doesNotExist();

        String invitation = staying.getFirst().invite();
        assertThat(removed.run(removed.joining(invitation)).output()).contains("rm -r " + removed.state());
        removed.shell("rm -r .lockstep/shared");
        removed.join(invitation);
        Servers.awaitSame(SOON, one, two, three);
        assertThat(one.folder().resolve("own")).hasContent("of the removed one");
        assertThat(one.folder().resolve("common")).hasContent("after");
    }

    @Test
    @Order(3)
    void cloneOfARunningServerIsRefusedWithAnExplanation() throws Exception {
        Path home = three.folder().getParent();
        Path image = servers.home().resolve("image");
        three.stop();
        three.shell("cp -a %s %s".formatted(home, image));
        three.start("node");
        Server clone = servers.add();
        Shell.Ended refused = clone.runAfter(
                "mount --bind %s %s; ".formatted(image, home),
                "node",
                "--config",
                three.configuration().toString(),
                "--listen",
                clone.address() + ":8001");
        assertThat(refused.output()).contains("this machine is a clone of server3, which runs at " + three.address());
        assertThat(refused.code()).isEqualTo(NEEDS_OPERATOR);
        assertThat(one.done("members")).contains(three.address()).doesNotContain(clone.address());
        write(three, "original", "still commits");
        Servers.awaitSame(SOON, one, two, three);
        leaveToNextTest();
    }

    @Test
    @Order(4)
    void runningLeaderCanBeRemoved() throws Exception {
        Server leader = leader();
        List<Server> staying = new ArrayList<>(List.of(one, two, three));
        staying.remove(leader);
        servers.connect(staying.getLast(), false);
        assertThat(leader.run("members", "remove", leader.toString()).output())
                .contains(leader + " stays a member", "until " + staying.getLast() + " answers again", "--force");
        servers.connect(staying.getLast(), true);
        Servers.awaitSame(SOON, one, two, three);
        leader.done("members", "remove", leader.toString());
        assertThat(leader.awaitEnd())
                .contains(leader + " was removed from the cluster")
                .doesNotContain("Exception");
        assertThat(leader.exitStatus()).isEqualTo(NEEDS_OPERATOR);
        write(staying.getFirst(), "after", "two go on");
        Servers.awaitSame(SOON, staying.toArray(Server[]::new));
    }

    @Test
    void serversMoveToOtherAddressesAndPorts() throws Exception {
        three.stop();
        three.moveTo(33);
        three.start("node", "--listen", three.address() + ":8055");
        write(three, "moved", "three");
        Servers.awaitSame(SOON, one, two, three);
        one.stop();
        one.moveTo(11);
        one.start("node", "--listen", one.address() + ":8011");
        write(one, "moved", "one, too");
        Servers.awaitSame(SOON, one, two, three);
        // Each member probes the old address before it accepts the new one, so the file may arrive first.
        Await.assertedByCommand(
                "server2 knows the new addresses",
                SOON,
                () -> assertThat(two.done("members")).contains("10.0.0.33:8055", "10.0.0.11:8011"));
        // A server that joins now replays the Raft log, so it learns the old member addresses before the new
        // addresses.
        Server four = servers.add();
        four.join(one.invite());
        Servers.awaitSame(SOON, one, two, three, four);

        // Now all servers move simultaneously, so none can be reached at the address that its peers know.
        for (Server server : List.of(one, two, three, four)) {
            server.stop();
        }
        for (Server server : List.of(one, two, three, four)) {
            server.moveTo(100 + server.number());
            server.start("node", "--listen", server.address() + ":8001");
        }
        one.done("members", "address", "server2", two.address() + ":8001");
        one.done("members", "address", "server3", three.address() + ":8001");
        one.done("members", "address", "server4", four.address() + ":8001");
        write(four, "moved", "all of them");
        Servers.awaitSame(SOON, one, two, three, four);
    }

    /// The last server to join replays a Raft log whose first entries name members that were removed long ago.
    @Test
    void clusterGrowsToFiveMembersAndShrinksToOne() throws Exception {
        Server four = servers.add();
        Server five = servers.add();
        four.join(two.invite());
        five.join(four.invite());
        write(five, "of five", "5");
        Servers.awaitSame(SOON, one, two, three, four, five);
        for (Server leaving : List.of(one, two, three, four)) {
            five.done("members", "remove", leaving.toString());
            leaving.awaitEnd();
            write(five, "without " + leaving, "still here");
            five.done("sync");
        }
        assertThat(five.done("members").lines()).hasSize(1);
        one.shell("rm -r .lockstep/shared");
        one.join(five.invite());
        Servers.awaitSame(SOON, five, one);
        assertThat(one.folder().resolve("without server4")).hasContent("still here");
    }

    @Test
    @Order(2)
    void networkTrafficRevealsNoFileContent() throws Exception {
        String secret = "a text that only the folders may show";
        Path wire = Files.createTempFile("lockstep-wire", ".bytes");
        Process capture = servers.onTheBridge(Launch.main(Capture.class, wire.toString()))
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(capture.inputReader().readLine()).isEqualTo("capturing");
            write(one, "small", secret);
            write(two, "large", secret.repeat(100_000));
            Servers.awaitSame(SOON, one, two, three);
            one.shell("echo this is seen > /dev/tcp/" + two.address() + "/8001");
            Await.until("the capture works", SOON, () -> text(wire).contains("this is seen"));
            assertThat(text(wire)).doesNotContain(secret).doesNotContain("server1");
        } finally {
            capture.destroyForcibly().waitFor();
            Files.delete(wire);
        }
        leaveToNextTest();
    }

    private static String text(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1);
    }
}
