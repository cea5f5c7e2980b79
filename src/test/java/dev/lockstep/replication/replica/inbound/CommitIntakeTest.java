package dev.lockstep.replication.replica.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.replication.replica.SoloFolder;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitIntakeTest {
    /// The thread that applies the Raft log is blocked while too many commits are waiting to be written to the
    /// folder. That thread must eventually continue.
    @Test
    void allCommittedFilesReachTheFolderDespiteBackpressure(@TempDir Path home) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.start();
            Thread log = Thread.ofPlatform().start(() -> {
                for (int i = 0; i < 300; i++) {
                    solo.peerCreates("f" + i, i + "x".repeat(32_000));
                }
            });
            solo.untilOtherThread(() -> !log.isAlive());
            solo.awaitSettled();
            assertThat(solo.files()).hasSize(300);
        } finally {
            solo.close();
        }
    }
}
