package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a node does not propose the files that it has itself written to the folder.
final class EchoTest {
    @TempDir
    private Path home;

    @Test
    void filesReceivedFromOtherNodesAreNotProposedAsLocalChanges() throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.start();
            int before = solo.proposals();
            solo.peerCreates("f", "first");
            solo.awaitSettled();
            solo.peerEdits("f", "second");
            solo.peerCreates("g", "to be deleted");
            solo.awaitSettled();
            solo.peerDeletes("g");
            solo.awaitSettled();
            assertThat(solo.files()).containsOnlyKeys("f").containsEntry("f", "second");
            assertThat(solo.proposals()).isEqualTo(before);
            Files.writeString(solo.folder.resolve("f"), "an edit");
            solo.awaitSettled();
            assertThat(solo.proposals()).as("an edit is proposed").isEqualTo(before + 1);
        } finally {
            solo.close();
        }
    }
}
