package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests `lockstep recover` after two of three nodes are lost permanently.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class LostMajorityIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    @Test
    void lastSurvivingNodeIsRecoveredWithoutLosingFiles() throws Exception {
        try (LocalCluster cluster = LocalCluster.founded()) {
            Node left = cluster.node(3);
            Node lost = cluster.node(1);
            Files.writeString(lost.folder().resolve("committed"), "on all three");
            Files.write(lost.folder().resolve("film"), new SelfDescribing("film", 1, 100_000).bytes());
            cluster.awaitSame(SOON);
            Files.writeString(
                    cluster.home().resolve("secret"),
                    Launch.command(
                                    cluster.home(),
                                    "access",
                                    "add",
                                    "copy",
                                    "--role",
                                    "read",
                                    "--all-servers",
                                    "--api",
                                    lost.http())
                            .output());
            assertThat(mirror(cluster, left, "").code()).isZero();
            long token = fencingToken(lost);
            lost.kill9();
            cluster.node(2).kill9();
            Files.writeString(left.folder().resolve("waiting"), "since nobody agrees");

            Await.until(
                    "its log says that changes wait",
                    SOON,
                    () -> left.logTail().contains("no majority of the nodes answers: changes cannot be committed"));
            Shell.Ended status = Launch.command(left.folder(), "status", "--check", "--api", left.http());
            assertThat(status.code()).as(status.output()).isEqualTo(9);

            assertThat(recover(left).output()).contains("in use by");
            left.term();
            // Delete the local copies of the file `film`, as if its content had never arrived on this node.
            Shell.in(
                    left.state(),
                    "rm -rf index staged/* history/* '" + left.folder().resolve("film") + "'");
            assertThat(recover(left).code()).isZero();
            left.start();
            cluster.awaitReady(left);
            assertThat(left.httpApi().sync(false, SOON).statusCode()).isEqualTo(200);
            assertThat(left.folder().resolve("committed")).hasContent("on all three");
            assertThat(left.httpApi().history("waiting").get("revisions")).hasSize(1);
            assertThat(fencingToken(left))
                    .as("exceeds every token that the lost nodes could have granted")
                    .isGreaterThan(token + 1_000_000_000L);

            Await.assertedByCommand(
                    "the file without bytes is named",
                    SOON,
                    () -> assertThat(Launch.command(left.folder(), "status", "--api", left.http())
                                    .output())
                            .contains(
                                    "No server has the data of 1 file.",
                                    "film: no server has the content of this file; save it again"));

            assertThat(mirror(cluster, left, "").output()).contains("the cluster was recovered", "--theirs");
            assertThat(cluster.home().resolve("copy/waiting")).doesNotExist();
            assertThat(mirror(cluster, left, " --theirs").code()).isZero();
            assertThat(cluster.home().resolve("copy/waiting")).exists();
            assertThat(cluster.home().resolve("copy/film")).hasSize(100_000);

            lost.start();
            assertThat(lost.awaitEnd().output()).contains("was replaced");
        }
    }

    private static long fencingToken(Node node) throws Exception {
        Shell.Ended ended =
                Launch.command(node.folder(), "lock", "--api", node.http(), "job", "--", "printenv", "LOCKSTEP_TOKEN");
        return Long.parseLong(ended.output().strip().lines().toList().getLast());
    }

    private static Shell.Ended mirror(LocalCluster cluster, Node node, String options) throws Exception {
        return Launch.command(
                cluster.home(),
                ("mirror http://" + node.http() + " copy --secret-file secret --once" + options).split(" "));
    }

    private static Shell.Ended recover(Node node) throws Exception {
        List<String> arguments = new ArrayList<>(node.arguments());
        arguments.set(0, "recover");
        arguments.add("--yes");
        return Launch.command(node.folder(), arguments.toArray(String[]::new));
    }
}
