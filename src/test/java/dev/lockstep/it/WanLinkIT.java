package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests two servers that treat the link between them as a high-latency (WAN) link. The second server has a
/// private address behind NAT, with a forwarded port.
@Timeout(value = 4, unit = TimeUnit.MINUTES)
final class WanLinkIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    private static Servers servers;
    private static Server one;
    private static Server two;
    private static String outside = "";

    @RegisterExtension
    private static final AfterTestExecutionCallback REPORT =
            test -> test.getExecutionException().ifPresent(_ -> System.err.println(servers.report()));

    @BeforeAll
    static void startTwo() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        servers = Servers.with(2);
        one = servers.server(1);
        two = servers.server(2);
        outside = two.address().replaceFirst("\\d+$", "200");
        two.shell("""
                ip address add %2$s/24 dev eth0
                nft -f - <<END
                table ip router {
                  chain private { type filter hook prerouting priority -300; ip daddr %1$s tcp dport 8001 reject; }
                  chain inward { type nat hook prerouting priority -100; ip daddr %2$s tcp dport 8001 dnat to %1$s; }
                  chain outward { type nat hook postrouting priority 100; oifname eth0 snat to %2$s; }
                }
                END
                """.formatted(two.address(), outside));
        one.treatPeersAsRemote();
        two.treatPeersAsRemote();
        one.start("init", "--folder", one.folder().toString());
        two.join(one.invite());
    }

    @AfterAll
    static void remove() {
        if (servers != null) {
            servers.close();
        }
    }

    @Test
    void publicAddressIsDetectedAndSavedInTheConfiguration() throws Exception {
        assertThat(two.configuration())
                .content()
                .contains("\nlisten = \"" + two.address() + ":8001\"", "\nadvertise = \"" + outside + ":8001\"");
        assertThat(one.done("members")).contains(outside + ":8001");
    }

    @Test
    void textIsCompressedOnAWanLink() throws Exception {
        String text = "a line of a log\n".repeat(1 << 20);
        long before = sentBytes(two);

        Files.writeString(two.folder().resolve("access.txt"), text);
        Servers.awaitSame(SOON, one, two);

        assertThat(sentBytes(two) - before).isLessThan(text.length() / 4);
    }

    private static long sentBytes(Server server) throws Exception {
        return Long.parseLong(
                server.shell("cat /sys/class/net/eth0/statistics/tx_bytes").strip());
    }

    @Test
    void changedRateLimitAppliesWithoutARestart() throws Exception {
        String unlimited = Files.readString(one.configuration());
        Files.writeString(one.configuration(), unlimited + "send-rate = \"1Mbit\"\n");
        byte[] video = new byte[30 << 20];
        new Random(1).nextBytes(video);

        Await.until("the limit is read", SOON, () -> one.log().contains("rates have changed"));
        Files.write(one.folder().resolve("video.mov"), video);

        Await.assertedByCommand(
                "the transfer is shown",
                SOON,
                () -> assertThat(one.run("status").output())
                        .containsPattern(
                                "server2 receives: video.mov from server1, \\d+ % of 3\\d.* at [01]\\.\\d+ Mbit/s, \\d+ min left"));

        Files.writeString(one.configuration(), unlimited);
        Servers.awaitSame(SOON, one, two);
    }

    @Test
    void doctorDetectsALinkThatDropsLargePackets() throws Exception {
        assertThat(one.run("doctor").output())
                .containsPattern("the link to server2: .* ms round trip, at least .* out");

        two.shell("nft add table ip tunnel; nft add chain ip tunnel in '{ type filter hook input priority 0; }';"
                + " nft add rule ip tunnel in meta length gt 1400 drop");
        try {
            assertThat(one.run("doctor").output())
                    .contains("the link to server2 delivers small packets but drops large packets");
        } finally {
            two.shell("nft delete table ip tunnel");
        }
    }

    @Test
    void pinnedLeaderRegainsLeadershipAfterARestart() throws Exception {
        Server three = servers.add();
        three.join(one.invite());
        assertThat(two.done("transfer-leader", "--pin", "server2")).contains("server2 leads, and is pinned");

        two.stop();
        Files.writeString(one.folder().resolve("meanwhile"), "another server leads");
        Await.until(
                "another server leads", SOON, () -> Files.exists(three.folder().resolve("meanwhile")));
        two.start("node");

        Await.assertedByCommand(
                "server2 leads",
                SOON,
                () -> assertThat(one.run("status").output()).containsPattern("server2 +leader"));
        assertThat(two.done("transfer-leader", "--unpin")).contains("the cluster chooses");
        one.done("members", "remove", "server3");
    }
}
