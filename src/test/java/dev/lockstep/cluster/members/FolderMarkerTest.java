package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the marker is an extended attribute wherever possible, and that a lost marker is restored only in
/// the original folder.
@SuppressWarnings("NullAway.Init") // The fields are initialized before each test.
final class FolderMarkerTest {
    private static final RelativePath STAGED = RelativePath.of(".lockstep/staged");

    @TempDir
    private Path home;

    private Path folderPath;
    private Path hidden;
    private FolderMarker marker;

    @BeforeEach
    void make() throws IOException {
        folderPath = Files.createDirectories(home.resolve("folder"));
        hidden = Files.createDirectories(home.resolve("state"));
        marker = new FolderMarker(
                new UUID(1, 2), new NodeId("node1"), new StoreId("00112233445566ff"), Optional.of(hidden));
    }

    private UserDefinedFileAttributeView attributes() {
        return Files.getFileAttributeView(folderPath, UserDefinedFileAttributeView.class);
    }

    @Test
    void writingTheMarkerCreatesNoFileInTheFolder() throws Exception {
        assertThat(FolderMarker.read(folderPath)).isEmpty();
        assertThat(FolderMarker.isIn(folderPath)).isFalse();
        marker.write(new DurableFiles(), folderPath, hidden);
        assertThat(FolderMarker.read(folderPath)).contains(marker);
        assertThat(FolderMarker.isIn(folderPath)).isTrue();
        assertThat(folderPath).isEmptyDirectory();
    }

    @Test
    void folderMarkerRevealsThatTheStateDirectoryBelongsToAnotherNode() throws Exception {
        marker.write(new DurableFiles(), folderPath, hidden);
        assertThat(FolderMarker.isOfAnotherNode(folderPath, hidden)).isFalse();

        writeIdentity(marker.cluster(), marker.node());
        assertThat(FolderMarker.isOfAnotherNode(folderPath, hidden)).isFalse();

        writeIdentity(new UUID(3, 4), marker.node());
        assertThat(FolderMarker.isOfAnotherNode(folderPath, hidden)).isTrue();

        writeIdentity(marker.cluster(), new NodeId("node2"));
        assertThat(FolderMarker.isOfAnotherNode(folderPath, hidden)).isTrue();
    }

    /// Writes an identity file whose state directory id differs from the id in the folder's marker. A crash
    /// during a key rotation can leave this state.
    private void writeIdentity(UUID cluster, NodeId node) throws IOException {
        Member self = new Member(node, new StoreId("ffeeddccbbaa9988"), new Address("127.0.0.1", 8001));
        new Identity(cluster, self, List.of(self), 0).write(new DurableFiles(), hidden);
    }

    /// A crash while the marker file is converted may leave both the extended attribute and the file.
    @Test
    void legacyFolderMarkerFileIsConvertedToAnExtendedAttribute() throws Exception {
        String old = "# This folder is kept the same on several nodes by Lockstep. Do not remove this file.\n"
                + "cluster " + marker.cluster() + "\nnode node1\nstore 00112233445566ff\n";
        for (String name : List.of(".lockstep", ".lockstep/marker")) {
            Path file = folderPath.resolve(name);
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.writeString(file, old);
            for (int kills = 0; kills < 2; kills++) {
                assertThat(FolderMarker.read(folderPath))
                        .contains(new FolderMarker(marker.cluster(), marker.node(), marker.store(), Optional.empty()));
                marker.write(new DurableFiles(), folderPath, hidden);
                assertThat(file).doesNotExist();
                assertThat(FolderMarker.read(folderPath)).contains(marker);
                Files.writeString(file, old);
            }
            Files.delete(file);
        }
    }

    @Test
    void folderMarkerAttributeIsRestoredUnlessTheFolderWasMovedOrReplaced() throws Exception {
        marker.write(new DurableFiles(), folderPath, hidden);
        try (FolderRoot folder = NativeFolderRoot.open(folderPath);
                FolderRoot state = NativeFolderRoot.open(hidden)) {
            MarkerKeeper keeper = new MarkerKeeper(marker, folder, state, List.of());
            attributes().delete("lockstep");
            keeper.restore();
            assertThat(FolderMarker.read(folderPath)).contains(marker);

            // This simulates `cp -a` copying the marker from the folder of another node.
            new FolderMarker(
                            marker.cluster(),
                            new NodeId("other"),
                            new StoreId("0".repeat(marker.store().value().length())),
                            Optional.empty())
                    .write(folder, state);
            keeper.restore();
            assertThat(FolderMarker.read(folderPath)).contains(marker);

            attributes().delete("lockstep");
            Files.move(folderPath, home.resolve("away"));
            keeper.restore();
            Files.createDirectory(folderPath);
            keeper.restore();
            assertThat(FolderMarker.read(folderPath)).isEmpty();
            assertThat(FolderMarker.read(home.resolve("away"))).isEmpty();
        }
    }

    /// The staging directories may be inside the folder. A user who empties the folder then deletes these
    /// directories, too.
    @Test
    void deletedStagingDirectoriesAreRecreated() throws Exception {
        marker.write(new DurableFiles(), folderPath, hidden);
        try (FolderRoot folder = NativeFolderRoot.open(folderPath)) {
            MarkerKeeper keeper = new MarkerKeeper(marker, folder, folder, List.of(FolderRoot.HIDDEN, STAGED));
            assertThat(folder.isMarked()).isTrue();
            keeper.restore();
            assertThat(folderPath.resolve(".lockstep/staged")).isEmptyDirectory();
            assertThat(Files.getPosixFilePermissions(folderPath.resolve(".lockstep")))
                    .hasSize(3);
            Files.delete(folderPath.resolve(".lockstep/staged"));
            keeper.restore();
            assertThat(folderPath.resolve(".lockstep/staged")).isEmptyDirectory();
        }
    }

    @Test
    void folderIsMarkedWithAFileIfExtendedAttributesAreUnsupported() throws Exception {
        try (FolderRoot folder = withoutAttributes(folderPath);
                FolderRoot state = withoutAttributes(hidden)) {
            MarkerKeeper beside = new MarkerKeeper(marker, folder, state, List.of());
            MarkerKeeper inside = new MarkerKeeper(marker, folder, folder, List.of(FolderRoot.HIDDEN, STAGED));
            Path file = folderPath.resolve(".lockstep");
            for (int removals = 0; removals < 2; removals++) {
                assertThat(folder.isMarked()).isFalse();
                beside.restore();
                assertThat(file).isRegularFile();
                assertThat(folder.isMarked()).isTrue();
                assertThat(FolderMarker.read(folderPath)).contains(marker);
                Files.delete(file);
            }
            inside.restore();
            assertThat(file.resolve("marker")).isRegularFile();
            assertThat(file).isDirectoryNotContaining("glob:**.new");
            assertThat(folder.isMarked()).isTrue();
            assertThat(FolderMarker.read(folderPath)).contains(marker);
            assertThat(attributes().list()).isEmpty();
        }
    }

    private static FolderRoot withoutAttributes(Path directory) throws IOException {
        return (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(),
                new Class<?>[] {FolderRoot.class},
                new WithoutAttributes(NativeFolderRoot.open(directory)));
    }

    /// Wraps a real folder root to simulate a file system without extended attributes.
    private record WithoutAttributes(FolderRoot root) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            switch (method.getName()) {
                case "marker" -> {
                    return null;
                }
                case "setMarker" -> throw FolderException.of(Errno.UNSUPPORTED, "write the marker of", root);
                case "isMarked" -> {
                    return InvocationHandler.invokeDefault(proxy, method);
                }
                case "rename" -> {
                    Object[] given = Objects.requireNonNull(arguments);
                    given[1] = ((WithoutAttributes) Proxy.getInvocationHandler(given[1])).root;
                }
                default -> {}
            }
            try {
                return method.invoke(root, arguments);
            } catch (InvocationTargetException refused) {
                throw refused.getCause();
            }
        }
    }
}
