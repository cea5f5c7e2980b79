package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests setting up servers in unusual or faulty environments. A failing command must name the problem, leave
/// nothing behind, and succeed once the problem is fixed.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class SetUpIT {
    private static final String TOKEN = "d729dda683f0724e90d1f0fbaf016570ea5929047f041e6d74ac10008af006b4";

    private Servers servers;
    private Server one;
    private Server two;

    @BeforeEach
    void connectTwo() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        servers = Servers.with(2);
        one = servers.server(1);
        two = servers.server(2);
        for (Server server : List.of(one, two)) {
            server.shell("ip route del default");
            Files.delete(server.folder());
        }
    }

    @AfterEach
    void remove() {
        if (servers != null) {
            servers.close();
        }
    }

    private static String[] init(Server server, String... more) {
        return words(List.of("init", "--folder", server.folder().toString()), more);
    }

    private static String[] words(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new);
    }

    /// Asserts that a command has failed with a one-line message, and has left no files behind.
    private static void assertRefused(Server server, Shell.Ended ended, String... reason) throws IOException {
        assertThat(ended.code()).as(ended.output()).isEqualTo(1);
        assertThat(ended.output()).contains(reason);
        assertThat(ended.output().lines()).as("one line").hasSize(1);
        assertThat(server.folder().getParent()).isEmptyDirectory();
    }

    @Test
    void serverWithOneAddressNeedsNoDefaultRoute() throws Exception {
        one.start(init(one));
        assertThat(one.log()).contains("peers on " + one.address() + ":8001");
        two.join(one.invite());
        assertThat(two.log()).contains("peers on " + two.address() + ":8001");
    }

    @Test
    void joinCopiesThePermissionsOfTheTopDirectoryAndStatusReportsALaterDifference() throws Exception {
        one.shell("install -d -o games -g www-data -m 2750 shared");
        one.start(init(one));
        two.join(one.invite());
        assertThat(two.shell("stat -c '%U:%G %a' shared").strip()).isEqualTo("games:www-data 2750");

        two.shell("chmod o+rx shared");
        String finding = "more open on server2 than on server1";
        Await.byCommand(finding, Duration.ofMinutes(1), () -> one.done("status").contains(finding));
        // Each server collects the reports of the members on its own schedule.
        Await.byCommand(finding, Duration.ofMinutes(1), () -> two.done("status").contains(finding));
        assertThat(two.run("doctor").output()).contains(finding, "[folder-more-open]");
    }

    @Test
    void printedJoinCommandKeepsTheRoleOfAReplacedReadOnlyNode() throws Exception {
        one.start(init(one));
        two.start(two.joining(one.invite(), "--reader", "--writes"));
        Await.byCommand(
                "it reads", Duration.ofMinutes(1), () -> one.done("members").contains("reads"));
        two.kill();

        assertThat(one.done("members", "replace", two.toString()).lines())
                .noneMatch(line -> line.startsWith("lockstep: warning: "))
                .anyMatch(line -> line.startsWith("lockstep join ") && line.endsWith(" --reader --writes"));
    }

    @Test
    void reloadAppliesChangedSettingsOrAsksForARestart() throws Exception {
        one.start(init(one, "--check-every", "0d"));
        assertThat(one.done("reload")).startsWith("lockstep: nothing changed");
        assertThat(one.done("status", "--json")).contains("\"isOn\":false");

        String saved = Files.readString(one.configuration()).replace("check-every = \"0d\"", "check-every = \"9d\"");
        Files.writeString(one.configuration(), saved + "history-age = \"long\"\n");
        Shell.Ended refused = one.run("reload");
        assertThat(refused.output()).contains("history-age", "no settings were changed");
        assertThat(refused.code()).isEqualTo(1);
        assertThat(one.done("status", "--json")).contains("\"isOn\":false");

        Files.writeString(one.configuration(), saved + "log-format = \"json\"\n");
        assertThat(one.done("reload")).contains("apply now: check-every", "need a restart: log-format");
        assertThat(one.done("status", "--json")).contains("\"isOn\":true");
        assertThat(one.done("reload")).isEqualTo("lockstep: these settings need a restart: log-format");
    }

    @Test
    void initAndJoinCanBeRepeated() throws Exception {
        one.done(init(one, "--no-start", "--history-age", "400d"));
        assertThat(one.done(init(one, "--no-start"))).startsWith("lockstep: nothing changed");
        one.start(init(one));
        assertThat(one.configuration()).content().contains("history-age = \"400d\"");
        assertThat(one.done(init(one))).startsWith("lockstep: nothing changed").endsWith("and is running");
        assertThat(one.run(init(one, "--id", "other")).output()).contains("belongs to server1");

        String invitation = one.invite();
        two.join(invitation);
        assertThat(two.done(two.joining(invitation))).startsWith("lockstep: nothing changed");
        assertThat(two.done(two.joining(one.invite(), "--send-rate", "8Mbit"))).contains("changed the settings");
        assertThat(two.run(two.joining(invitation, "--reader")).output()).contains("has already joined as a server");
        Shell.Ended foreign = two.run(two.joining("lockstep join " + one.address() + ":8001 " + TOKEN));
        assertThat(foreign.output()).contains("the token is not from a known member of that cluster");
        assertThat(foreign.code()).isEqualTo(1);
    }

    @Test
    void secretFileInsideTheFolderIsRefused() throws Exception {
        Path secret = Files.writeString(Files.createDirectory(one.folder()).resolve("secret"), TOKEN);
        Shell.Ended ended = one.run(init(one, "--secret-file", secret.toString()));
        assertThat(ended.output()).contains("would be replicated");
        assertThat(one.state()).doesNotExist();
    }

    @Test
    void serverWithSeveralAddressesRequiresTheListenOption() throws Exception {
        one.shell("ip address add 10.1.0.1/24 dev eth0");
        assertRefused(one, one.run(init(one)), "more than one address", one.address(), "10.1.0.1", "--listen");
        one.start(init(one, "--listen", "10.1.0.1:8001"));
        assertThat(one.log()).contains("peers on 10.1.0.1:8001");
    }

    @Test
    void clusterWorksOnAnIpv6OnlyNetwork() throws Exception {
        for (Server server : List.of(one, two)) {
            server.shell("ip address flush dev eth0; ip address add fd00::" + server.number() + "/64 dev eth0 nodad");
        }
        one.start(init(one, "--listen", "[fd00::1]:8001"));
        String invitation = one.invite();
        assertThat(invitation).startsWith("lockstep join [fd00::1]:8001 ");
        two.join(invitation);
        assertThat(two.log()).contains("peers on [fd00::2]:8001");
    }

    @Test
    void unusableAddressesAreRefused() throws Exception {
        Path hosts = Files.writeString(servers.home().resolve("hosts"), "127.0.0.1 localhost\n127.0.1.1 web1\n");
        Path noServer = Files.writeString(servers.home().resolve("resolv.conf"), "");
        String names = "mount --bind " + hosts + " /etc/hosts; mount --bind " + noServer + " /etc/resolv.conf; ";
        assertRefused(
                one,
                one.runAfter(names, init(one, "--listen", "web1:8001")),
                "web1:8001",
                "127.0.1.1",
                "--listen " + one.address() + ":8001");
        assertRefused(
                one, one.runAfter(names, init(one, "--listen", "web2:8001")), "web2 is not known to the name service");
        assertRefused(
                two,
                two.runAfter(
                        names,
                        "join",
                        "web2:8001",
                        TOKEN,
                        "--folder",
                        two.folder().toString()),
                "web2 is not known to the name service");
        assertRefused(
                one, one.run(init(one, "--listen", "10.0.0.9:8001")), "10.0.0.9 is not an address of this machine");
        assertRefused(
                two,
                two.run(
                        "join",
                        one.address() + ":8001",
                        TOKEN,
                        "--folder",
                        two.folder().toString()),
                "no node listens at " + one.address() + ":8001");
    }

    /// A second node is set up on the same server, with the HTTP port that the first node already uses.
    @Test
    void initAndJoinCommandsFailEarlyIfTheHttpPortIsTaken() throws Exception {
        one.start(init(one));
        Path home = Files.createDirectory(one.folder().resolveSibling("second"));
        String[] second = {
            "--id=second",
            "--folder=" + home.resolve("shared"),
            "--config=" + home.resolve("lockstep.toml"),
            "--listen=" + one.address() + ":8002",
            "--no-start",
            "--http=127.0.0.1:9001"
        };
        String[] invitation = one.invite().split(" ");
        String[] joining = words(List.of("join", invitation[2], invitation[3], "--yes"), second);
        for (String[] command : List.of(words(List.of("init"), second), joining)) {
            Shell.Ended refused = one.run(command);
            assertThat(refused.code()).as(refused.output()).isEqualTo(1);
            assertThat(refused.output()).contains("HTTP port 9001", "is in use by java");
            assertThat(home).isEmptyDirectory();
        }
        joining[joining.length - 1] = "--http=127.0.0.1:9002";
        assertThat(one.done(joining)).contains("second is admitted");
    }

    /// The node fails to start for a reason that the preliminary checks of `lockstep init` do not detect.
    @Test
    void initIsRolledBackIfTheNodeCannotStart() throws Exception {
        String script = "export JDK_JAVA_OPTIONS=-Dlockstep.segmentBytesMax=-1; ";
        Shell.Ended ended = one.runAfter(script, init(one));
        assertThat(ended.code()).as(ended.output()).isEqualTo(1);
        assertThat(ended.output()).contains("everything that this command created has been removed");
        assertThat(one.folder().getParent()).isEmptyDirectory();
        one.start(init(one));
    }

    @Test
    void joiningWithANonEmptyFolderRequiresConfirmation() throws Exception {
        one.start(init(one));
        String[] words = one.invite().split(" ");
        Files.writeString(Files.createDirectory(two.folder()).resolve("mine"), "mine");
        Shell.Ended asked =
                two.run(words[1], words[2], words[3], "--folder", two.folder().toString());
        assertThat(asked.code()).isEqualTo(1);
        assertThat(asked.output())
                .contains("add --yes", "the token can still be used")
                .doesNotContain("Exception");
        assertThat(two.folder().getParent()).isDirectoryNotContaining("glob:**{.lockstep,toml}");
        two.join(String.join(" ", words));
    }

    @Test
    void commandsFailOnAMisspeltPath() throws Exception {
        one.start(init(one));
        String wrong = one.folder().resolveSibling("wrong").toString();
        for (String[] command : new String[][] {
            {"status", "--data", wrong},
            {"status", "--config", wrong},
            {"recover", "--yes", "--state", wrong},
            {"node", "--state", wrong},
        }) {
            Shell.Ended ended = one.run(command);
            assertThat(ended.code()).as(ended.output()).isNotZero();
            assertThat(ended.output()).contains(wrong);
            assertThat(Path.of(wrong)).doesNotExist();
        }
    }

    /// A stopped demo has left its API address in its state directory, and another node now listens on that port.
    @Test
    void statusCommandDetectsAStoppedNodeEvenIfItsPortWasReused() throws Exception {
        one.start(init(one));
        Path data = one.folder().resolveSibling("data");
        Path stopped = Files.createDirectories(data.resolve(".lockstep/node1"));
        Files.writeString(stopped.resolve("api"), "127.0.0.1:9001\n");
        Files.writeString(stopped.resolve("node.pid"), "999999999\n");
        Shell.Ended ended = one.run("status", "--data", data.toString());
        assertThat(ended.code()).as(ended.output()).isEqualTo(3);
        assertThat(ended.output()).contains("no node answers", "lockstep demo --data");
    }

    @Test
    void recoverCommandRefusesWhileTheNodeIsRunning() throws Exception {
        one.start(init(one));
        Shell.Ended ended = one.run("recover", "--yes");
        assertThat(ended.code()).isEqualTo(1);
        assertThat(ended.output()).contains("in use by", "stop that node first");
        one.done("status");
    }
}
