package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.HeapBudget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a node that has installed a snapshot downloads its small files.
final class CatchUpDownloadsTest {
    private final AtomicLong waitingBytesMax = new AtomicLong();
    private SoloFolder solo;
    private PeerFiles peer;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        solo = new SoloFolder(home);
        solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), 900, 1 << 20);
        solo.aroundTurn = turn -> {
            waitingBytesMax.accumulateAndGet(solo.contents().inline().waitingBytes(), Math::max);
            turn.run();
        };
        peer = new PeerFiles(solo);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void downloadsDoNotRunAheadOfTheFolder() {
        List<String> paths = PeerFiles.paths("site", 2500, 2500);
        peer.padding = 20_000;

        peer.installSnapshot(paths);
        solo.until(() -> solo.files().size() == paths.size());

        assertThat(waitingBytesMax).hasValueLessThan(HeapBudget.DOWNLOADS.bytes() + (3L << 19));
        assertThat(peer.sent()).isEqualTo(paths.size());
    }

    @Test
    void requestsNameTheEntriesOfTheFiles() {
        List<String> paths = PeerFiles.paths("site", 10, 5);

        peer.installSnapshot(paths);
        solo.until(() -> solo.files().size() == paths.size());

        assertThat(paths)
                .allMatch(path -> solo.entry(path)
                        .id()
                        .equals(peer.named.get(SoloFolder.file(path).digest())));
    }
}
