package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.replication.transfer.PeerContents;
import dev.lockstep.replication.transfer.Transfer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests files whose size, name length or path length is just below, exactly at, or just above a limit. The tests
/// cover the constants in [Limits], and the size thresholds for transfers outside the Raft log.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class BoundsIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private static final Duration SOON = Duration.ofMinutes(1);

    private final LocalCluster cluster = SHARED.cluster();
    private final Node first = cluster.node(1);

    @Test
    void filesAreReplicatedAtSizesNearEachInternalSizeLimit() throws Exception {
        Area area = SHARED.area();
        Path album = Files.createDirectory(cluster.home().resolve(area.name()));
        Random random = new Random(1);
        for (int bound : List.of(
                1,
                Limits.INLINE_BYTES_MAX,
                Limits.PROPOSAL_CONTENT_BYTES_MAX,
                Limits.COMMAND_BYTES_MAX,
                PeerContents.TOGETHER_BYTES_MAX,
                Limits.CALL_BYTES_MAX,
                8 * Transfer.RANGE_BYTES)) {
            for (int bytes = bound - 1; bytes <= bound + 1; bytes++) {
                byte[] content = new byte[bytes];
                random.nextBytes(content);
                Files.write(album.resolve(bytes + ".jpg"), content);
            }
        }
        TreeImage wanted = TreeImage.of(album);
        Shell.in(area.on(first), "mv " + album + " album");
        cluster.awaitSame(SOON);
        assertThat(TreeImage.of(area.on(2).resolve("album")).differences("node2", wanted, "the source"))
                .isEmpty();
    }

    /// The longest of these paths is too long to be passed to a system call in one piece.
    @Test
    void veryLongPathsAreReplicated() throws Exception {
        Area area = SHARED.area();
        String name = "x".repeat(Name.BYTES_MAX);
        int room = Limits.PATH_BYTES_MAX - area.name().length() - 1;
        int depth = room / (Name.BYTES_MAX + 1);
        String last = "y".repeat(room % (Name.BYTES_MAX + 1));
        // The script uses bash, because not every shell can `cd` into a directory whose full path is too long.
        String enter = "bash -euc 'for i in $(seq %d); do mkdir -p %s; cd %s; done; ".formatted(depth, name, name);
        Shell.in(area.on(first), enter + "for end in \"\" z zz; do printf content > " + last + "$end; done'");
        for (Node node : cluster.nodes()) {
            Await.until(
                    "all three files are on " + node.id(),
                    SOON,
                    () -> Shell.in(area.on(node), enter + "cat *'").equals("content".repeat(3)));
        }
        Shell.in(area.on(first), "rm -r " + name);
        cluster.awaitSame(SOON);
    }
}
