package dev.lockstep.disk.content.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.StoreFixture;
import dev.lockstep.disk.content.Verified;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReservationsTest {
    private static final long MIB = 1 << 20;
    /// The space that is kept free for the log on a large disk.
    private static final long SPARE = 64 * MIB;

    @TempDir
    private Path home;

    private FreeSpace free = new FreeSpace(1L << 40, SPARE + 10 * MIB, 0, 0);

    private StoreFixture scene() throws IOException {
        return new StoreFixture(home, real -> (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(), new Class<?>[] {FolderRoot.class}, (_, method, arguments) -> {
                    try {
                        return method.getName().equals("freeSpace")
                                ? free
                                : method.invoke(
                                        real,
                                        Stream.of(arguments == null ? new Object[0] : arguments)
                                                .map(one -> Proxy.isProxyClass(one.getClass()) ? real : one)
                                                .toArray());
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                }));
    }

    private static Content.File of(long sizeBytes) {
        return new Content.File(Digest.of(Bytes.utf8("size " + sizeBytes)), sizeBytes);
    }

    private static byte[] random(long sizeBytes) {
        byte[] bytes = new byte[(int) sizeBytes];
        new Random(1).nextBytes(bytes);
        return bytes;
    }

    @Test
    void downloadIsRefusedIfDiskSpaceIsInsufficient() throws IOException {
        try (StoreFixture scene = scene()) {
            assertThatThrownBy(() -> scene.store.receive(of(12 * MIB)))
                    .hasMessage("no space left: the file needs 2.1 MB more");
            assertThat(home.resolve("state/staged")).isEmptyDirectory();
        }
    }

    @Test
    void twoDownloadsCannotReserveTheSameFreeSpace() throws IOException {
        try (StoreFixture scene = scene()) {
            try (Receiver _ = scene.store.receive(of(6 * MIB))) {
                assertThatThrownBy(() -> scene.store.receive(of(5 * MIB))).isInstanceOf(InsufficientSpace.class);
            }
            scene.store.receive(of(5 * MIB)).close();
        }
    }

    @Test
    void downloadIsRefusedWithAnExplanationIfTooFewInodesAreFree() throws IOException {
        free = new FreeSpace(1L << 40, 1L << 39, 10, 1000);
        try (StoreFixture scene = scene()) {
            assertThatThrownBy(() -> scene.store.receive(of(MIB))).hasMessageContaining("inodes");
        }
    }

    @Test
    void freeSpaceCheckIsSkippedIfTheFileSystemReportsNoSize() throws IOException {
        free = new FreeSpace(0, 0, 0, 0);
        try (StoreFixture scene = scene()) {
            scene.store.receive(of(1L << 40)).close();
        }
    }

    /// The sender may underestimate the disk space that a sparse file needs, because the sender's file system may
    /// compress files.
    @Test
    void retriedDownloadReservesMoreSpaceIfTheFirstReservationWasTooSmall() throws IOException {
        try (StoreFixture scene = scene()) {
            try (Receiver receiver = scene.store.receive(of(100 * MIB), () -> 6 * MIB)) {
                receiver.write(ByteBuffer.wrap(random(6 * MIB)));
                free = new FreeSpace(1L << 40, SPARE, 0, 0);
                assertThatThrownBy(() -> receiver.write(ByteBuffer.wrap(random(MIB))))
                        .isInstanceOf(InsufficientSpace.class);
            }
            assertThat(home.resolve("state/staged")).isEmptyDirectory();

            free = new FreeSpace(1L << 40, SPARE + 10 * MIB, 0, 0);
            assertThatThrownBy(() -> scene.store.receive(of(100 * MIB), () -> 6 * MIB))
                    .isInstanceOf(InsufficientSpace.class);
        }
    }

    @Test
    void resumedDownloadReservesSpaceOnlyForTheRemainingBytes() throws IOException {
        byte[] bytes = random(9 * MIB);
        Content.File content = new Content.File(Digest.of(Bytes.wrap(bytes)), bytes.length);
        try (StoreFixture scene = scene()) {
            try (Receiver broken = scene.store.receive(content)) {
                broken.write(ByteBuffer.wrap(bytes, 0, 7 << 20));
            }
            Object inode = Files.getAttribute(home.resolve("state/staged/" + content.digest() + ".begun"), "unix:ino");
            free = new FreeSpace(1L << 40, SPARE + 3 * MIB, 0, 0);

            try (Receiver resumed = Objects.requireNonNull(scene.store.resume(content, content::sizeBytes))) {
                assertThat(resumed.received()).isEqualTo(7 * MIB);
                resumed.write(ByteBuffer.wrap(bytes, 7 << 20, 2 << 20));
                resumed.finish();
            }
            assertThat(Files.getAttribute(home.resolve("state/staged/" + content.digest()), "unix:ino"))
                    .isEqualTo(inode);
            assertThat(Verified.isWhole(scene.store, content)).isTrue();
        }
    }
}
