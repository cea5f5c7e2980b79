package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.RemovedFromCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExitReasonTest {
    @Test
    void removalIsRecognizedByItsCode(@TempDir Path state) {
        ExitReason.keep(state, new RemovedFromCluster(new NodeId("web1")));
        assertThat(ExitReason.isOfRemoval(state)).isTrue();

        ExitReason.keep(state, new IOException("web2 was removed from the cluster"));
        assertThat(ExitReason.isOfRemoval(state)).isFalse();
        assertThat(ExitReason.of(state)).contains("web2 was removed from the cluster");
    }

    @Test
    void removalThatAnOlderVersionStoredIsRecognized(@TempDir Path state) throws IOException {
        assertThat(ExitReason.isOfRemoval(state)).isFalse();
        Files.writeString(
                state.resolve("ended"), "web1 was removed from the cluster. The node's folder is left unchanged.");
        assertThat(ExitReason.isOfRemoval(state)).isTrue();
    }
}
