package dev.lockstep.disk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// These tests use real mounts, so they are skipped unless the user is allowed to mount file systems.
class MountedDisksTest {
    private static final RelativePath MEDIA = RelativePath.of("media");

    @TempDir
    Path home;

    private final List<Path> mounted = new ArrayList<>();
    private Path media;
    private NativeFolderRoot root;

    @BeforeEach
    void open() throws Exception {
        media = Files.createDirectories(home.resolve("folder/media"));
        root = NativeFolderRoot.open(home.resolve("folder"));
        Assumptions.assumeTrue(
                isDone("mount", "-t", "tmpfs", "tmpfs", media.toString()), "mounting is not permitted here");
        mounted.add(media);
    }

    @AfterEach
    void close() throws Exception {
        root.close();
        for (Path point : mounted.reversed()) {
            boolean _ = isDone("umount", "-l", point.toString());
        }
    }

    private static boolean isDone(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
    }

    private void run(String... command) throws IOException, InterruptedException {
        assertThat(isDone(command)).as(String.join(" ", command)).isTrue();
    }

    private long device(String path) throws FolderException {
        return Objects.requireNonNull(root.stat(RelativePath.of(path))).device();
    }

    /// While the first disk is unmounted, the kernel assigns its device number to a second disk.
    @Test
    void remountedDiskKeepsTheSameDeviceNumber() throws Exception {
        Path image = home.resolve("image");
        run("truncate", "-s", "8M", image.toString());
        run("mkfs.ext4", "-q", "-F", image.toString());
        Path copy = Files.copy(image, home.resolve("copy"));
        run("mount", "-o", "loop", image.toString(), media.toString());
        Files.writeString(media.resolve("file"), "content");
        long before = device("media");
        Stamp file = root.stat(RelativePath.of("media/file"));
        run("umount", media.toString());
        Path other = Files.createDirectory(home.resolve("other"));
        run("mount", "-o", "loop", copy.toString(), other.toString());
        mounted.add(other);
        run("mount", "-o", "loop", image.toString(), media.toString());
        mounted.add(media);
        assertThat(device("media")).isEqualTo(before).isNotZero();
        assertThat(root.stat(RelativePath.of("media/file"))).isEqualTo(file);
        try (FileHandle open = root.openRead(RelativePath.of("media/file"))) {
            assertThat(open.stamp()).isEqualTo(file);
        }
    }

    @Test
    void replacementDiskGetsANewDeviceNumber() throws Exception {
        long first = device("media");
        run("umount", media.toString());
        assertThat(device("media")).isZero();
        run("mount", "-t", "tmpfs", "tmpfs", media.toString());
        assertThat(device("media")).isNotIn(0L, first);
    }

    /// A file cannot be renamed into a bind mount, even though the kernel reports the same device.
    @Test
    void bindMountCountsAsASeparateDisk() throws Exception {
        Path bound = Files.createDirectory(home.resolve("folder/bound"));
        Files.writeString(Files.createDirectory(home.resolve("source")).resolve("file"), "content");
        run("mount", "--bind", home.resolve("source").toString(), bound.toString());
        mounted.add(bound);
        assertThat(device("bound")).isNotZero().isNotEqualTo(device("media"));
        assertThat(device("bound/file")).isEqualTo(device("bound"));
    }

    @Test
    void mountingAndUnmountingAreDetected() throws Exception {
        assertThat(root.disks().haveChanged()).isTrue();
        assertThat(root.disks().haveChanged()).isFalse();
        assertThat(root.disks().points()).containsExactly(MEDIA);
        try (Inotify inotify = Inotify.open()) {
            run("umount", media.toString());
            assertThat(inotify.read(20_000_000_000L, () -> {})).anyMatch(event -> event.is(Inotify.MOUNTS));
        }
        assertThat(root.disks().haveChanged()).isTrue();
        assertThat(root.disks().points()).isEmpty();
    }

    /// A mounted disk can be inaccessible if it is a user's private FUSE mount, or if the FUSE daemon has exited.
    @Test
    void fsyncSkipsAnInaccessibleDiskUnlessTheNodeWroteToIt() throws Exception {
        for (Errno closed : List.of(Errno.PERMISSION, Errno.DEVICE_FAILED, Errno.NOT_FOUND)) {
            root.disks().sync(point -> {
                throw FolderException.of(closed, "open", point);
            });
        }
        RelativePath staging = root.disks().staging(root, MEDIA, device("media"));
        assertThat(staging.parent()).isEqualTo(MEDIA);
        assertThatThrownBy(() -> root.disks().sync(point -> {
                    throw FolderException.of(Errno.DEVICE_FAILED, "open", point);
                }))
                .as("data that this node wrote to the failed disk may be lost")
                .isInstanceOf(FolderException.class);
    }
}
