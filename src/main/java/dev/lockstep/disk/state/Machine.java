package dev.lockstep.disk.state;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Reads facts about the operating system and this process. Stateless.
///
/// @param proc the mount point of procfs, normally `/proc`
/// @param fileNameEncoding the encoding that this Java process uses for file names, such as `UTF-8`
public record Machine(Path proc, String fileNameEncoding) {
    public static final String BOOT_ID = "lockstep.bootId";

    public static Machine real() {
        return new Machine(Path.of("/proc"), System.getProperty("sun.jnu.encoding", "unknown"));
    }

    /// Returns the id of the user that runs this process.
    public int user() throws IOException {
        return (int) Files.getAttribute(proc.resolve("self"), "unix:uid");
    }

    /// Returns whether a user is root or runs this process. Such a user can do everything that this process can.
    public boolean isSelfOrRoot(int user) throws IOException {
        return user == 0 || user == user();
    }

    /// Identifies a directory on this machine.
    ///
    /// @param device the device number of the directory's file system, which may change at a reboot
    /// @param inode the inode number of the directory
    public record DirectoryId(String device, String inode) {}

    /// Returns an id that changes at every boot. Tests can override it with the system property [#BOOT_ID].
    ///
    /// @return empty if the id is unknown
    public Optional<String> bootId() {
        String pretended = System.getProperty(BOOT_ID);
        return pretended != null ? Optional.of(pretended) : line(proc.resolve("sys/kernel/random/boot_id"));
    }

    /// @return the boot time in nanoseconds since 1970, accurate to a second; empty if unknown
    public OptionalLong bootNanos() {
        try (Stream<String> lines = Files.lines(proc.resolve("stat"))) {
            return lines.filter(line -> line.matches("btime \\d{1,12}"))
                    .mapToLong(line -> Long.parseLong(line, 6, line.length(), 10))
                    .map(TimeUnit.SECONDS::toNanos)
                    .findFirst();
        } catch (IOException | UncheckedIOException unknown) {
            return OptionalLong.empty();
        }
    }

    DirectoryId id(Path directory) throws IOException {
        return new DirectoryId(
                String.valueOf(Files.getAttribute(directory, "unix:dev")),
                String.valueOf(Files.getAttribute(directory, "unix:ino")));
    }

    /// Identifies the mount that contains a directory. The result has the form `namespace/others/number`, where
    /// `number` is the mount id. Mount ids can only be compared within one mount namespace.
    ///
    /// The part `others` is a hash of the ids of all other mounts. It distinguishes two namespaces that have the
    /// same id. This is needed because the kernel reuses namespace ids, and every start of a container or service
    /// creates a new namespace.
    String mount(Path directory) {
        String table;
        List<String> mounts;
        try {
            table = Files.readSymbolicLink(proc.resolve("self/ns/mnt")).toString();
            mounts = Files.readAllLines(proc.resolve("self/mountinfo"));
        } catch (IOException unknown) {
            return "unknown/0";
        }
        String number = "0";
        int others = 0;
        int longest = -1;
        for (String mount : mounts) {
            String[] words = mount.split(" ");
            if (words.length < 5) {
                continue;
            }
            Path point = Path.of(Escaped.decodeOctal(words[4]));
            if (directory.startsWith(point) && point.getNameCount() >= longest) {
                longest = point.getNameCount();
                others += number.hashCode();
                number = words[0];
            } else {
                others += words[0].hashCode();
            }
        }
        return table + "/" + Integer.toHexString(others) + "/" + number;
    }

    /// @return all mount points, or an empty list if the mount table cannot be read
    List<Path> mountPoints() {
        try {
            return new String(Files.readAllBytes(proc.resolve("self/mountinfo")), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split(" "))
                    .filter(words -> words.length > 4)
                    .map(words -> Path.of(Escaped.decodeOctal(words[4])))
                    .toList();
        } catch (IOException unknown) {
            return List.of();
        }
    }

    /// Describes a process for a message, for example as `java (pid 4711)`.
    String program(long pid) {
        String name = line(proc.resolve(pid + "/comm")).orElse("a program");
        return Escaped.of(Bytes.utf8(name)) + " (pid " + pid + ")";
    }

    public boolean isLockstep(long pid) {
        return line(proc.resolve(pid + "/cmdline")).orElse("").contains("\0dev.lockstep.cli.Lockstep\0");
    }

    /// @return the process that holds the lock on the directory; empty if unknown
    Optional<Long> lockHolder(DirectoryId directory) {
        List<String> locks;
        try {
            locks = Files.readAllLines(proc.resolve("locks"));
        } catch (IOException unknown) {
            return Optional.empty();
        }
        return locks.stream()
                .map(line -> line.trim().split("\\s+"))
                .filter(words -> words.length > 5
                        && words[1].equals("FLOCK")
                        && words[5].endsWith(":" + directory.inode())
                        && words[4].matches("\\d{1,9}"))
                .map(words -> Long.valueOf(words[4]))
                .filter(pid -> pid > 0)
                .findFirst();
    }

    private static Optional<String> line(Path file) {
        return Optional.ofNullable(Io.orNull(() -> Files.readString(file).strip()))
                .filter(text -> !text.isEmpty());
    }
}
