package dev.lockstep.disk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.RelativePath;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests leases on another user's file in a process without `CAP_LEASE`, as in a container.
final class FileLeasesTest {
    private static final int NOBODY = 65534;
    private static final RelativePath FILE = RelativePath.of("f");

    @TempDir
    private Path folder;

    @Test
    void rootLeasesTheFileOfAnotherUserWithoutCapLease() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can give files away");
        Files.setAttribute(Files.writeString(folder.resolve("f"), "content"), "unix:uid", NOBODY);

        Process node = new ProcessBuilder(
                        "setpriv",
                        "--bounding-set=-lease,-sys_ptrace",
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        FileLeasesTest.class.getName(),
                        folder.toString())
                .redirectErrorStream(true)
                .start();

        String output = new String(node.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(node.waitFor()).as(output).isZero();
    }

    static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        for (Thread.Builder kind : new Thread.Builder[] {Thread.ofPlatform(), Thread.ofVirtual()}) {
            FutureTask<Path> task = new FutureTask<>(() -> {
                requireLeases(folder);
                return Files.createTempFile(folder, "own", "");
            });
            kind.start(task);
            assertThat(Files.getAttribute(task.get(), "unix:uid"))
                    .as("the thread is root again")
                    .isEqualTo(0);
        }
        Process other = new ProcessBuilder(
                        "readlink", "/proc/" + ProcessHandle.current().pid() + "/exe")
                .start();
        assertThat(other.waitFor()).as("root can still inspect the process").isZero();
    }

    private static void requireLeases(Path folder) throws Exception {
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            try (FileHandle file = root.openRead(FILE)) {
                assertThat(file.tryToHoldOffWriters()).isTrue();
                assertThat(file.isLeased()).as("leased").isTrue();
                assertThat(file.hasOpenWriters()).isFalse();
                // The call to open would block if the check had not released the lease.
                try (RandomAccessFile _ =
                        new RandomAccessFile(folder.resolve("f").toFile(), "rw")) {
                    assertThat(file.hasOpenWriters()).isTrue();
                }
                try (FileHandle _ = root.openRead(FILE)) {
                    assertThat(file.tryToHoldOffAll()).as("open elsewhere").isFalse();
                }
                assertThat(file.tryToHoldOffAll()).isTrue();
            }
        }
    }
}
