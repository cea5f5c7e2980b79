package dev.lockstep.it;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A separate file system in an image file, mounted through a loop device. It requires root and a system with
/// loop devices.
final class Disk implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    /// The ioctl `EXT4_IOC_SHUTDOWN`. With `EXT4_GOING_FLAGS_NOLOGFLUSH`, no further write reaches the disk, not
    /// even the ext4 journal.
    private static final long SHUTDOWN = 0x8004587dL;

    private static final int WITHOUT_LOG_FLUSH = 2;
    private static final int ONLY_DIRECTORY = 0x10000;
    private static final Linker LINKER = Linker.nativeLinker();

    private static final Path HERE = Path.of("/");

    private final Path image;
    private final Path mount;
    private final String options;

    private Disk(Path image, Path mount, String options) {
        this.image = image;
        this.mount = mount;
        this.options = options;
    }

    /// Returns whether the current user can mount an image file on this system.
    static boolean isPossible() throws IOException, InterruptedException {
        Path home = Files.createTempDirectory("lockstep-disk");
        try (Disk _ = ext4(home, "probe", 8)) {
            return true;
        } catch (IllegalStateException refused) {
            return false;
        } finally {
            Shell.in(home, "rm -rf '" + home + "'");
        }
    }

    /// Creates and mounts an ext4 file system.
    ///
    /// @param megabytes the size of the image
    static Disk ext4(Path home, String name, int megabytes) throws IOException, InterruptedException {
        Path image = home.resolve(name + ".image");
        Path mount = Files.createDirectories(home.resolve(name));
        // `commit=1` makes ext4 commit its journal every second, so file names reach the disk before file
        // data.
        return made(home, image, mount, megabytes, "mkfs.ext4 -q -F", "loop,commit=1");
    }

    /// Creates and mounts a file system with a custom command.
    ///
    /// @param maker the command that creates the file system; the path of the image is appended to it
    static Disk madeBy(Path home, String name, int megabytes, String maker) throws IOException, InterruptedException {
        Path mount = Files.createDirectories(home.resolve(name));
        return made(home, home.resolve(name + ".image"), mount, megabytes, maker, "loop");
    }

    /// Mounts a file system that is in memory (tmpfs).
    static Disk tmpfs(Path home, String name, int megabytes) throws IOException, InterruptedException {
        Path mount = Files.createDirectories(home.resolve(name));
        Path image = Files.createFile(home.resolve(name + ".image"));
        Shell.in(home, "mount -t tmpfs -o size=" + megabytes + "m tmpfs '" + mount + "'");
        return new Disk(image, mount, "");
    }

    private static Disk made(Path home, Path image, Path mount, int megabytes, String maker, String options)
            throws IOException, InterruptedException {
        Shell.in(home, "truncate -s " + megabytes + "M '" + image + "' && " + maker + " '" + image + "'");
        Disk disk = new Disk(image, mount, options);
        disk.mount();
        return disk;
    }

    Path root() {
        return mount;
    }

    void mount() throws IOException, InterruptedException {
        Shell.in(HERE, "mount -o " + options + " '" + image + "' '" + mount + "'");
    }

    /// Simulates a power loss: data that was written but not synced is lost. Nothing can be read or written until
    /// [#remountAfterPowerLoss] is called.
    void losePower() throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MethodHandle open = handle(
                    "open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), Linker.Option.firstVariadicArg(2));
            MethodHandle control = handle(
                    "ioctl",
                    FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
                    Linker.Option.firstVariadicArg(2));
            MethodHandle close = handle("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
            int descriptor = (int) open.invokeExact(arena.allocateFrom(mount.toString()), ONLY_DIRECTORY);
            MemorySegment how = arena.allocateFrom(JAVA_INT, WITHOUT_LOG_FLUSH);
            int answer = (int) control.invokeExact(descriptor, SHUTDOWN, how);
            int closed = (int) close.invokeExact(descriptor);
            if (descriptor < 0 || answer < 0 || closed < 0) {
                throw new IOException("the file system cannot be cut off: " + mount);
            }
        } catch (IOException refused) {
            throw refused;
        } catch (Throwable defect) {
            throw new IllegalStateException(defect);
        }
    }

    @SuppressWarnings("restricted") // an external program could not time the ioctl precisely
    private static MethodHandle handle(String name, FunctionDescriptor what, Linker.Option... options) {
        return LINKER.downcallHandle(LINKER.defaultLookup().find(name).orElseThrow(), what, options);
    }

    /// Mounts the disk again after [#losePower], once no process uses it. ext4 replays its journal, as it does
    /// after a boot.
    void remountAfterPowerLoss() throws IOException, InterruptedException {
        unmount();
        mount();
    }

    private void unmount() throws IOException, InterruptedException {
        List<String> command = List.of("umount", mount.toString());
        // A process that was just killed may still keep the file system busy.
        Await.until(
                mount + " is unmounted",
                PATIENCE,
                () -> Shell.run(HERE, command, PATIENCE).code() == 0);
    }

    @Override
    public void close() throws IOException {
        try {
            unmount();
            Files.delete(image);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
