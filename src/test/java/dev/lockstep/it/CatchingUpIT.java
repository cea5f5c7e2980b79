package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests what the commands and the API report while a server does not have all files yet.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class CatchingUpIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    /// The new server would need minutes to receive the large file over the slow link, so the test deletes the
    /// file after the checks.
    @Test
    void statusReportsThatANewServerIsStillCatchingUp() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        try (Servers servers = Servers.forLargeFiles(2)) {
            Server one = servers.server(1);
            Server two = servers.server(2);
            one.shell("echo small > shared/page; head -c 50000000 /dev/urandom > shared/video");
            one.start("init", "--folder", one.folder().toString());
            one.done("sync");
            // The link is throttled with `tc`, because `receive-rate` applies only after the node has measured
            // the link.
            assertThat(one.shell("tc qdisc add dev eth0 root tbf rate 2mbit burst 32kb latency 50ms"))
                    .isEmpty();
            two.beginToJoin(one.invite());
            two.awaitLine(" of 50.0 MB, about ");

            assertThat(readiness(two)).startsWith("not ready");
            assertThat(one.done("status")).contains("server2 is catching up", "of 2 files");
            assertThat(one.done("sync", "--all"))
                    .contains("on all members except server2", "server2 is still joining")
                    .doesNotContain("in every folder");
            assertThat(one.done("sync", "--all", "--json")).contains("\"joining\":[\"server2\"]");

            Files.delete(one.folder().resolve("video"));
            assertThat(one.shell("tc qdisc del dev eth0 root")).isEmpty();
            two.awaitLine("this node votes");
            Await.until("the newcomer is ready", SOON, () -> readiness(two).startsWith("ready"));
            assertThat(two.folder().resolve("page")).hasContent("small");
            assertThat(one.done("sync", "--all")).endsWith(", in every folder");

            fileThatKeepsChangingIsNeverTakenForSaved(two, one);
        }
    }

    private static void fileThatKeepsChangingIsNeverTakenForSaved(Server host, Server other) throws Exception {
        Path image = Files.createDirectory(host.folder().resolve("vm")).resolve("disk.raw");
        Process writer = new ProcessBuilder(
                        "bash",
                        "-c",
                        "truncate -s 4G disk.raw; exec 3<>disk.raw; while :; do printf x >&3; sleep 0.02; done")
                .directory(host.folder().resolve("vm").toFile())
                .start();
        try {
            Await.until("the image is written to", SOON, () -> Files.exists(image) && Files.size(image) > 0);
            String reason = "changes faster than it can be read";

            assertThat(host.done("sync")).contains("vm/disk.raw is not committed: it " + reason);
            // The status omits this line during an election, which a busy machine can cause at any time.
            Await.assertedByCommand(
                    "the status names the file",
                    SOON,
                    () -> assertThat(host.done("status")).contains("vm/disk.raw: " + reason));
            Shell.Ended gathered =
                    other.run("sync", "--from-all", other.folder().resolve("vm").toString());
            assertThat(gathered.code()).as(gathered.output()).isEqualTo(4);
            assertThat(gathered.output()).contains("server2 has not committed vm/disk.raw: " + reason);
            Shell.Ended left = host.run("leave");
            assertThat(left.code()).as(left.output()).isEqualTo(1);
            assertThat(left.output()).contains("is still a member: vm/disk.raw is not committed");
        } finally {
            writer.destroyForcibly().waitFor();
        }
    }

    private static String readiness(Server server) throws IOException, InterruptedException {
        return server.shell("curl --silent --noproxy '*' http://127.0.0.1:9001/readyz");
    }
}
