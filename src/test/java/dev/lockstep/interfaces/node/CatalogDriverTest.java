package dev.lockstep.interfaces.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.consensus.ReplicatedState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CatalogDriverTest {
    @TempDir
    private Path directory;

    /// The driver must report the log index of an installed snapshot. Otherwise clients that wait for this index
    /// would be blocked until the next commit.
    @Test
    void listenerReceivesTheLogIndexOfAnInstalledSnapshot() throws IOException {
        Path snapshot = directory.resolve("snapshot");
        Catalog other = new Catalog(new MemoryStore());
        other.advance(7);
        try (ReplicatedState.Pin pin = driver(other, new ArrayList<>()).pin()) {
            pin.writeTo(snapshot);
        }
        List<Long> passed = new ArrayList<>();
        driver(new Catalog(new MemoryStore()), passed).install(snapshot, 9);

        assertThat(passed).containsExactly(9L);
    }

    private static CatalogDriver driver(Catalog catalog, List<Long> passed) {
        return new CatalogDriver(catalog, 0, passed::add, defect -> {
            throw new AssertionError(defect);
        });
    }
}
