package dev.lockstep.interfaces.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoresTest {
    @TempDir
    private Path home;

    @Test
    void indexMigrationRestartsAfterAnInterruption() throws Exception {
        Path archive =
                Path.of(StoresTest.class.getResource("/builds/71ba976.tar.gz").toURI());
        assertThat(new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", home.toString())
                        .start()
                        .waitFor())
                .isZero();
        NodeConfig config = new NodeConfig(
                new NodeId("node1"),
                home.resolve("node1"),
                home.resolve(".lockstep/node1"),
                new Peers(new TreeMap<>()),
                Address.parse("127.0.0.1:0"));
        List<String> told = new ArrayList<>();
        try (StateDirectory directory = StateDirectory.open(config.home(), Machine.real(), new DurableFiles());
                NativeFolderRoot folder = NativeFolderRoot.open(config.folder())) {
            Stores stores = new Stores(directory, false, told::add);
            Path index = directory.part("index");
            Files.move(index, directory.part("index.first"));
            Files.createDirectory(index);
            RocksIndexStore.open(index).close();

            assertThat(paths(stores, folder))
                    .containsExactlyInAnyOrder(
                            "d",
                            "d/deleted",
                            "d/e",
                            "d/e/moved",
                            "d/kept",
                            "edited",
                            "empty",
                            "large",
                            "link",
                            "odd\\xff",
                            "run");
            assertThat(directory.part("index.first")).doesNotExist();
            assertThat(paths(stores, folder)).hasSize(11);
        }
        assertThat(told).isEmpty();
    }

    private static List<String> paths(Stores stores, NativeFolderRoot folder) throws Exception {
        List<String> paths = new ArrayList<>();
        try (RocksIndexStore store = stores.index(folder);
                FolderIndex index = new FolderIndex(store)) {
            index.forEach(record -> {
                paths.add(String.valueOf(index.path(record)));
                assertThat(record.revision().logIndex()).isPositive();
                assertThat(record.stamp().sizeBytes())
                        .isEqualTo(
                                record.content() instanceof Content.File file
                                        ? file.sizeBytes()
                                        : record.stamp().sizeBytes());
            });
            assertThat(index.entries()).isEqualTo(paths.size());
        }
        return paths;
    }
}
