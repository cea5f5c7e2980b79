package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.stream.PlainStream;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;

/// One end of a transfer in a test: a content store with its folder and state directory.
final class Side implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final NativeFolderRoot state;
    private final NativeFolderRoot folder;
    private final RocksIndexStore index;
    final Path home;
    final ContentStore store;

    Side(Path directory) throws IOException {
        home = directory;
        Files.createDirectories(directory.resolve("state/staged"));
        Files.createDirectories(directory.resolve("state/history"));
        Files.createDirectories(directory.resolve("folder"));
        state = NativeFolderRoot.open(directory.resolve("state"));
        folder = NativeFolderRoot.open(directory.resolve("folder"));
        index = RocksIndexStore.open(directory.resolve("index"));
        store = new ContentStore(
                state,
                ContentStore.STAGED,
                ContentStore.HISTORY,
                folder,
                new FolderIndex(index),
                InstantSource.system());
    }

    /// Writes a file into the folder, and registers its content as proposed, so that it can be sent to other
    /// nodes.
    Content.File save(String name, byte[] bytes) throws IOException {
        Files.write(home.resolve("folder").resolve(name), bytes);
        RelativePath path = RelativePath.of(name);
        Digest digest = Digest.of(Bytes.wrap(bytes));
        store.inFolder()
                .propose(digest, path, Objects.requireNonNull(folder.stat(path)), FileKind.PLAIN, Optional.empty());
        return new Content.File(digest, bytes.length);
    }

    interface Service {
        void serve(Stream stream) throws IOException;
    }

    /// Opens a loopback connection, and returns the client end.
    ///
    /// @param service serves the other end of the connection in its own thread
    static Stream connect(Service service) throws IOException {
        try (ServerSocketChannel server =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            PlainStream client = new PlainStream(SocketChannel.open(server.getLocalAddress()), PATIENCE);
            PlainStream other = new PlainStream(server.accept(), PATIENCE);
            Thread.ofVirtual().start(() -> {
                try (other) {
                    service.serve(other);
                } catch (IOException ended) {
                    // The client has closed the connection, or the test has broken it on purpose.
                }
            });
            return client;
        }
    }

    @Override
    public void close() throws IOException {
        index.close();
        folder.close();
        state.close();
    }
}
