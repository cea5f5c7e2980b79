package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests the ownership of replicated files. The tests use the web server's user www-data, which exists on every
/// Debian system.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class OwnersIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String WEB = "www-data:www-data";

    private final LocalCluster cluster = SHARED.cluster();

    @BeforeAll
    static void requireUsers() throws Exception {
        Path here = Path.of("target").toAbsolutePath();
        assumeTrue(Shell.in(here, "id -u").strip().equals("0"), "only root may work as several users");
        List<String> command = as("www-data", "test -r lockstep.jar");
        assumeTrue(Shell.run(here, command, SOON).code() == 0, "other users may read what was built");
    }

    @Test
    void webServersOnTwoNodesCanChangeEachOthersUploads() throws Exception {
        Area area = SHARED.area();
        Shell.in(cluster.home(), "chmod 711 .");
        Shell.in(area.on(1), "chown " + WEB + " .");
        awaitOwner(area, ".", WEB);
        by("www-data", area.on(1), "umask 077 && mkdir album && printf one > album/f && ln -s f album/link");
        by("www-data", area.on(1), "head -c 100000 /dev/urandom > album/large");
        cluster.awaitSame(SOON);
        for (String path : List.of("album", "album/f", "album/link", "album/large")) {
            awaitOwner(area, path, WEB);
        }

        assertThat(by("www-data", area.on(2), "cat album/f")).isEqualTo("one");
        by(
                "www-data",
                area.on(2),
                "printf ' two' >> album/f && sed -i s/one/three/ album/f && mkdir album/more && rm album/large");
        area.awaitContent("album/f", "three two");
        cluster.awaitSame(SOON);
        awaitOwner(area, "album/more", WEB);
        by("www-data", area.on(1), "printf four > album/f && rmdir album/more");
        area.awaitContent("album/f", "four");
        cluster.awaitSame(SOON);
        area.assertPaths("album", "album/f", "album/link");
    }

    /// Applications in containers often run under a numeric user id that has no name on the servers.
    @Test
    void uidWithoutAnAccountCanAccessItsFilesOnAllNodes() throws Exception {
        Area area = SHARED.area();
        String number = "987654";
        Shell.in(cluster.home(), "chmod 711 .");
        Shell.in(area.on(1), "chmod 711 . && mkdir -m 750 uploads && chown %1$s:%1$s uploads".formatted(number));
        awaitOwner(area, "uploads", "UNKNOWN:UNKNOWN");
        for (Node node : cluster.nodes()) {
            by(number, area.on(node), "umask 077 && printf picture > uploads/" + node.id());
        }
        for (Node node : cluster.nodes()) {
            area.awaitContent("uploads/" + node.id(), "picture");
        }
        for (Node node : cluster.nodes()) {
            assertThat(by(number, area.on(node), "cat uploads/*")).isEqualTo("picture".repeat(3));
        }
        awaitStill(cluster);
    }

    @Test
    void chownIsReplicatedWithoutCreatingARevision() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f", "content");
        area.awaitSameAndKept(SOON);
        Shell.in(area.on(2), "chown www-data f");
        awaitOwner(area, "f", "www-data:root");
        Shell.in(area.on(3), "chgrp www-data f");
        awaitOwner(area, "f", WEB);
        area.awaitSameAndKept(SOON);
        assertThat(cluster.node(1).httpApi().history(area.name() + "/f").get("revisions"))
                .hasSize(1);
        awaitStill(cluster);
    }

    @Test
    void aclGrantsAndDeniesTheSameAccessOnAllNodes() throws Exception {
        Area area = SHARED.area();
        assumeTrue(
                Shell.run(area.on(1), List.of("sh", "-c", "command -v setfacl"), SOON)
                                .code()
                        == 0,
                "acl is there");
        Shell.in(cluster.home(), "chmod 711 .");
        Shell.in(
                area.on(1),
                "chmod 711 . && umask 077 && mkdir team && printf salaries > payroll && chgrp mail payroll");
        Shell.in(area.on(1), "setfacl -m u:www-data:r payroll && setfacl -m g:mail:rwx,d:g:mail:rwx team");
        Shell.in(area.on(1), "printf plan > team/plan");
        area.awaitContent("team/plan", "plan");
        for (Node node : cluster.nodes()) {
            for (String path : List.of("payroll", "team", "team/plan")) {
                String rights = "getfacl -ncE " + path;
                Await.until(
                        path + " has its ACL on " + node.id(),
                        SOON,
                        () -> Shell.in(area.on(node), rights).equals(Shell.in(area.on(1), rights)));
            }
            assertThat(by("www-data", area.on(node), "cat payroll")).isEqualTo("salaries");
            assertThat(Shell.run(area.on(node), as("mail", "cat payroll"), SOON).code())
                    .as("the group may not read it on " + node.id())
                    .isNotZero();
        }
        awaitStill(cluster);
    }

    @Test
    void restoredFileComesBackInItsPrivateDirectory() throws Exception {
        Area area = SHARED.area();
        Shell.in(
                area.on(1),
                "install -d -m 2750 -o www-data -g mail closed && mkdir closed/in && printf plan > closed/in/f");
        area.awaitContent("closed/in/f", "plan");
        Shell.in(area.on(1), "rm -r closed");
        assertThat(cluster.node(1).httpApi().sync(true, SOON).statusCode()).isEqualTo(200);

        Shell.Ended ended = Launch.command(
                cluster.home(), "restore", "--api", cluster.node(2).http(), area.name() + "/closed/in/f");
        assertThat(ended.code()).as(ended.output()).isZero();
        area.awaitContent("closed/in/f", "plan");
        for (Node node : cluster.nodes()) {
            assertThat(Shell.in(area.on(node), "stat -c '%a %U:%G' closed")).isEqualTo("2750 www-data:mail\n");
        }
    }

    /// Only node3 has the capabilities to change the owner of a file. On node1 and node2, a file can therefore
    /// have the wrong owner. These nodes must not replicate the wrong owner as a local change.
    @Test
    void nonRootNodesSetOwnersWherePermittedAndStayInSync() throws Exception {
        try (LocalCluster ordinary = LocalCluster.planned(3)) {
            Shell.in(ordinary.home(), "chown -R daemon:daemon . && chmod 711 .");
            ordinary.node(1).startUnder(as("daemon"));
            ordinary.node(2).startUnder(as("daemon"));
            List<String> capable = new ArrayList<>(as("daemon"));
            capable.addAll(List.of(
                    "--securebits=+no_setuid_fixup",
                    "--inh-caps=+chown,+fowner,+dac_override",
                    "--ambient-caps=+chown,+fowner,+dac_override"));
            ordinary.node(3).startUnder(capable);
            ordinary.awaitReady();
            Area area = Area.open(ordinary, "uploads");
            Shell.in(area.on(1), "chown daemon:daemon . && printf one > f && chown " + WEB + " f");
            area.awaitContent("f", "one");
            ordinary.awaitSame(SOON);
            assertThat(owners(area, ordinary)).containsExactly(WEB, "daemon:daemon", WEB);
            awaitStill(ordinary);

            by("daemon", area.on(2), "printf ' two' >> f");
            area.awaitContent("f", "one two");
            ordinary.awaitSame(SOON);
            assertThat(owners(area, ordinary)).containsExactly("daemon:daemon", "daemon:daemon", WEB);
            awaitStill(ordinary);
            for (Node node : ordinary.nodes()) {
                String unset = "group www-data is not set here, user www-data is not set here";
                assertThat(node.status().get("inSync").asBoolean())
                        .as(node.id())
                        .isTrue();
                Await.untilAsserted(
                        "the owners are reported on " + node.id(),
                        SOON,
                        () -> assertThat(node.status().get("ownersUnset").asString())
                                .isEqualTo(node == ordinary.node(3) ? "" : unset));
            }
        }
    }

    private static List<String> owners(Area area, LocalCluster nodes) throws Exception {
        List<String> owners = new ArrayList<>();
        for (Node node : nodes.nodes()) {
            owners.add(owner(area.on(node), "f"));
        }
        return owners;
    }

    /// Waits until a full scan on all nodes adds nothing to the Raft log.
    private static void awaitStill(LocalCluster nodes) {
        Await.until("the log has stopped growing", SOON, () -> {
            long before = nodes.node(1).commitIndex();
            for (Node node : nodes.nodes()) {
                assertThat(node.httpApi().syncWithScan(SOON).statusCode()).isEqualTo(200);
            }
            return nodes.node(1).commitIndex() == before;
        });
    }

    private void awaitOwner(Area area, String path, String owner) {
        for (Node node : cluster.nodes()) {
            Await.until(
                    path + " belongs to " + owner + " on " + node.id(),
                    SOON,
                    () -> owner(area.on(node), path).equals(owner));
        }
    }

    private static String owner(Path directory, String path) throws Exception {
        return Shell.in(directory, "stat -c %U:%G " + path).strip();
    }

    private static String by(String user, Path directory, String script) throws Exception {
        Shell.Ended ended = Shell.run(directory, as(user, script), SOON);
        assertThat(ended.code()).as(ended.output()).isZero();
        return ended.output();
    }

    private static List<String> as(String user, String... script) {
        List<String> command =
                new ArrayList<>(List.of("setpriv", "--reuid=" + user, "--regid=" + user, "--clear-groups"));
        for (String one : script) {
            command.addAll(List.of("sh", "-euc", one));
        }
        return command;
    }
}
