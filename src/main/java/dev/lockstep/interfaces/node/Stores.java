package dev.lockstep.interfaces.node;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.rocksdb.RocksStore;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.RocksDatabase.DamagedStore;
import dev.lockstep.disk.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Opens a node's catalog and folder index. If either database is damaged, it is moved aside and rebuilt. The
/// catalog is rebuilt from the last snapshot and the log. The folder index is rebuilt from the folder and the
/// catalog.
final class Stores {
    private static final String ASIDE = ".damaged";

    private final StateDirectory directory;
    private final boolean isAfterPowerLoss;
    private final Consumer<String> tell;

    Stores(StateDirectory directory, boolean isAfterPowerLoss, Consumer<String> tell) {
        this.directory = directory;
        this.isAfterPowerLoss = isAfterPowerLoss;
        this.tell = tell;
    }

    /// @throws IOException if opening fails even with a new, empty catalog
    Catalog catalog() throws IOException {
        Path path = directory.part("catalog");
        try {
            return new Catalog(RocksStore.open(path, isAfterPowerLoss));
        } catch (DamagedStore damaged) {
            putAside(path, aside(path));
            tell.accept("the catalog is damaged (" + damaged.getMessage()
                    + "): it will be rebuilt from the log. The damaged catalog was moved to " + aside(path));
            return new Catalog(RocksStore.open(path));
        }
    }

    /// Opens the folder index, and converts or rebuilds it if necessary. After a rebuild, files that were changed
    /// while the node was down become conflict copies, and files that were deleted in that time are restored.
    RocksIndexStore index(FolderRoot folder) throws IOException {
        Path path = directory.part("index");
        Path first = directory.part("index.first");
        if (Files.exists(first)) {
            // The process exited while it was converting the old index, so the conversion starts again.
            DurableFiles.removeTree(path);
            Files.move(first, path, StandardCopyOption.ATOMIC_MOVE);
        }
        if (StateDirectory.hasRun(directory.path()) && isEmpty(path)) {
            tell.accept("the folder index is missing: it will be rebuilt from the folder");
        }
        RocksIndexStore opened;
        try {
            opened = isAfterPowerLoss ? RocksIndexStore.openAfterPowerLoss(path) : RocksIndexStore.open(path);
        } catch (DamagedStore damaged) {
            putAside(path, aside(path));
            tell.accept("the folder index is damaged (" + damaged.getMessage()
                    + "): it will be rebuilt from the folder; the damaged index was moved to " + aside(path));
            return RocksIndexStore.open(path);
        }
        if (!LegacyIndex.isIn(opened)) {
            return opened;
        }
        opened.close();
        putAside(path, first);
        return copied(first, folder, path);
    }

    private RocksIndexStore copied(Path first, FolderRoot folder, Path path) throws IOException {
        RocksIndexStore store = RocksIndexStore.open(path);
        try (RocksIndexStore old = RocksIndexStore.open(first);
                FolderIndex index = new FolderIndex(store)) {
            LegacyIndex.copy(old, folder, index);
        }
        store.flush();
        // The old index is renamed before it is deleted. Otherwise a crash could leave a partly deleted index,
        // which the next start would convert.
        DurableFiles.removeTree(aside(path));
        Files.move(first, aside(path), StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.removeTree(aside(path));
        return store;
    }

    private static boolean isEmpty(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.findAny().isEmpty();
        }
    }

    private static Path aside(Path path) {
        return path.resolveSibling(path.getFileName() + ASIDE);
    }

    private static void putAside(Path path, Path aside) throws IOException {
        DurableFiles.removeTree(aside);
        Files.move(path, aside, StandardCopyOption.ATOMIC_MOVE);
        Files.createDirectory(path);
    }
}
