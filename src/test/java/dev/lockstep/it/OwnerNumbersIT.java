package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests clusters that replicate owners by numeric id. On Debian, the id 33 is always www-data.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class OwnerNumbersIT {
    static final List<String> WITH_SETTING = List.of("sh", "-c", "exec \"$@\" --owners numbers", "sh");

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final List<String> SHORT_LOG =
            List.of("-Dlockstep.snapshotTriggerEntries=20", "-Dlockstep.segmentBytesMax=16384");
    private static final int ROUNDS_MAX = 1_000;

    private static final String FILES = """
            umask 022
            install -d -o 33 -g 33 -m 2775 web
            install -d -m 1777 tmp
            (umask 077 && printf secret > web/key && chgrp 0 web/key)
            head -c 100000 /dev/zero > tmp/upload && chown 1000:1000 tmp/upload
            printf program > tool && chmod 6755 tool
            """;
    private static final String RIGHTS = """
            web 2775 33:33
            web/key 600 0:0
            tmp 1777 0:0
            tmp/upload 644 1000:1000
            """;

    @BeforeAll
    static void requireRoot() {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may give files away");
    }

    /// The files exist before the cluster is created.
    @Test
    void preexistingFilesAreReplicatedWithNumericOwnersIfConfigured() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3)) {
            Shell.in(Files.createDirectories(cluster.node(1).folder()), FILES);
            for (Node node : cluster.nodes()) {
                node.startUnder(WITH_SETTING);
            }
            cluster.awaitReady();
            awaitRights(cluster);

            Shell.in(cluster.node(2).folder(), "setpriv --reuid=1000 --regid=1000 --groups=33 mkdir -m 775 web/album");
            for (Node node : cluster.nodes()) {
                awaitStat(node, "web/album", "web/album 2775 1000:33\n");
            }
            assertThat(owners(cluster.node(3)).output()).isEqualTo("numbers\n");
            assertThat(owners(cluster.node(3), "names").output()).contains("cannot return to names");
        }
    }

    @Test
    void joiningServersAdoptTheClusterSettingForNumericFileOwners() throws Exception {
        assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        try (Servers servers = Servers.with(3)) {
            Server one = servers.server(1);
            Server two = servers.server(2);
            Server three = servers.server(3);
            for (Server server : List.of(one, two, three)) {
                Shell.in(server.folder(), "install -d -o 33 -m 3770 " + server);
            }
            one.start("init", "--folder", one.folder().toString(), "--owners", "numbers");
            two.begin(two.joining(one.invite(), "--owners", "numbers"));
            two.awaitLine("this node votes");
            three.join(one.invite());
            Servers.awaitSame(SOON, one, two, three);
            for (Server server : List.of(one, two, three)) {
                assertThat(Shell.in(server.folder(), "stat -c '%a %u:%g' server?"))
                        .isEqualTo("3770 33:0\n".repeat(3));
            }
            assertThat(Files.readString(two.configuration())).contains("\nowners = \"numbers\"\n");
        }
    }

    /// Without CAP_FSETID, the kernel silently drops the setgid bit.
    @Test
    void setgidBitSurvivesEvenIfOneNodeCannotSetTheBit() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(2)) {
            Node weak = cluster.node(2);
            cluster.node(1).startUnder(WITH_SETTING);
            weak.startUnder(List.of("setpriv", "--bounding-set=-fsetid"));
            cluster.awaitReady();
            Shell.in(cluster.node(1).folder(), "install -d -o 33 -g 33 -m 3775 web");
            awaitStat(weak, "web", "web 1775 33:33\n");
            assertThat(weak.httpApi().syncWithScan(SOON).statusCode()).isEqualTo(200);
            assertThat(weak.status().get("droppedBits").toString())
                    .isEqualTo("[{\"path\":\"web\",\"reason\":\"the setgid bit is not set on this server\","
                            + "\"code\":\"other\"}]");
            awaitStat(cluster.node(1), "web", "web 3775 33:33\n");
        }
    }

    /// node3 is down while the cluster switches to numeric owners, and learns about the switch from a snapshot.
    @Test
    void runningClusterCanSwitchToNumericOwners() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3, SHORT_LOG).embedding(1, 2, 3)) {
            Node first = cluster.node(1);
            Node away = cluster.node(3);
            cluster.startAll();
            Shell.in(first.folder(), FILES);
            cluster.awaitSame(SOON);
            awaitStat(away, "web web/key", "web 2775 33:33\nweb/key 600 0:0\n");
            assertThat(owners(first).output()).isEqualTo("names\n");
            assertThat(first.httpApi().get("/v1/cluster").statusCode()).isEqualTo(200);
            away.term();
            cluster.leader();

            long before = journalLines(first);
            assertThat(owners(first, "numbers").output()).isEqualTo("changed: owners are replicated by number\n");
            assertThat(owners(cluster.node(2), "numbers").output()).startsWith("unchanged: ");
            for (Node node : cluster.running()) {
                assertThat(node.httpApi().scan(SOON).statusCode()).isEqualTo(200);
            }
            assertThat(journalLines(first)).isEqualTo(before);
            assertThat(owners(first, "numbers", "--convert").output())
                    .isEqualTo("changed: owners are replicated by number; entries converted: 5\n");
            cutLog(cluster, first.commitIndex());

            for (Node node : cluster.running()) {
                node.term();
            }
            cluster.startAll();
            awaitRights(cluster);
            assertThat(owners(away, "numbers", "--convert").output())
                    .isEqualTo("unchanged: owners are replicated by number; entries converted: 0\n");
        }
    }

    static Shell.Ended owners(Node node, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("owners", "--api", node.http()));
        command.addAll(List.of(arguments));
        return Launch.command(node.folder(), command.toArray(String[]::new));
    }

    private static long journalLines(Node node) throws Exception {
        return node.httpApi().get("/v1/changes?since=0").body().split("\"what\"", -1).length;
    }

    private static void cutLog(LocalCluster cluster, long logIndex) throws Exception {
        Node writer = cluster.node(1);
        for (Node node : cluster.running()) {
            for (int round = 0; RaftDirectory.of(node).firstKeptIndex() <= logIndex; round++) {
                assertThat(round).as("rounds until the log is compacted").isLessThan(ROUNDS_MAX);
                Files.writeString(writer.folder().resolve("churn"), (node.id() + round).repeat(300));
                assertThat(writer.httpApi().sync(false, SOON).statusCode()).isEqualTo(200);
            }
        }
    }

    private static void awaitRights(LocalCluster cluster) throws Exception {
        for (Node node : cluster.nodes()) {
            String tool = node == cluster.node(1) ? "tool 6755 0:0\n" : "tool 755 0:0\n";
            awaitStat(node, "web web/key tmp tmp/upload tool", RIGHTS + tool);
            assertThat(node.status().get("conflicts").asLong()).isZero();
        }
    }

    private static void awaitStat(Node node, String paths, String wanted) {
        Await.untilAsserted(
                "the permissions on " + node.id(),
                SOON,
                () -> assertThat(Shell.in(node.folder(), "stat -c '%n %a %u:%g' " + paths + " || true"))
                        .isEqualTo(wanted));
    }
}
