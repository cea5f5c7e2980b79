package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests that an erasure also removes the values of extended attributes, which only the databases store.
final class EraseAttributesIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    @Test
    void valuesOfDeletedFilesAndRemovedAttributesLeaveTheStateDirectory() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(1)) {
            Node node = cluster.node(1);
            node.setOptions("--extended-attributes", "user");
            cluster.startAll();
            // These values repeat nothing, so compression leaves them readable.
            String search = "grep -rhoaE -D skip 'Qx7Zk2Wp9Jv|Hn4Ty8Bc3Mf' . | sort -u";
            Shell.in(
                    node.folder(),
                    "mkdir d; cd d; echo 1 >a; echo 2 >b; setfattr -n user.s -v 0Qx7Zk2Wp9Jv0 a; setfattr -n user.s -v 1Hn4Ty8Bc3Mf1 b");
            cluster.awaitSame(SOON);
            Shell.in(node.folder(), "rm d/a; setfattr -x user.s d/b");
            cluster.awaitSame(SOON);
            assertThat(Shell.in(node.state(), search)).hasLineCount(2);

            assertThat(Launch.command(node.folder(), "erase", "d", "--yes", "--api", node.http())
                            .output())
                    .contains("2 old versions of 2 files", "Erased on every member");

            assertThat(Shell.in(node.state(), search)).isEmpty();
            assertThat(node.httpApi().get("/v1/files/d/b").body()).isEqualTo("2\n");
        }
    }
}
