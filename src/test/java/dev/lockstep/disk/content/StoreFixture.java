package dev.lockstep.disk.content;

import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.UnaryOperator;

/// A test fixture: a content store with an empty folder and an empty state directory.
public final class StoreFixture implements AutoCloseable {
    private final NativeFolderRoot state;
    private final NativeFolderRoot folder;
    private final RocksIndexStore index;
    public final ContentStore store;

    /// Creates the directories and the store.
    ///
    /// @param seen wraps the state directory before the store gets it, so that a test can intercept calls
    public StoreFixture(Path directory, UnaryOperator<FolderRoot> seen) throws IOException {
        Files.createDirectories(directory.resolve("state/staged"));
        Files.createDirectories(directory.resolve("state/history"));
        Files.createDirectories(directory.resolve("folder"));
        state = NativeFolderRoot.open(directory.resolve("state"));
        folder = NativeFolderRoot.open(directory.resolve("folder"));
        index = RocksIndexStore.open(directory.resolve("index"));
        store = new ContentStore(
                seen.apply(state),
                ContentStore.STAGED,
                ContentStore.HISTORY,
                folder,
                new FolderIndex(index),
                InstantSource.system());
    }

    @Override
    public void close() throws IOException {
        index.close();
        folder.close();
        state.close();
    }
}
