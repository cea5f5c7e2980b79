package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Uses proc(5) to find out whether a process has a file open for writing. This is the fallback for file systems
/// without leases. A search takes milliseconds, because it reads the open files of all processes.
final class ProcWriters {
    private static final Path PROC = Path.of("/proc");
    private static final int ACCESS_MODE = 3;

    enum Found {
        NONE,
        SOME,
        /// No writer was found, but the processes of other users could not be inspected.
        UNKNOWN
    }

    private ProcWriters() {}

    /// @param file the stat data of a regular file
    static Found of(Stamp file) {
        Found found = Found.NONE;
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                Found one = in(process, file);
                if (one == Found.SOME) {
                    return one;
                }
                found = one == Found.UNKNOWN ? one : found;
            }
            return found;
        } catch (IOException | UncheckedIOException | java.nio.file.DirectoryIteratorException unreadable) {
            return Found.UNKNOWN;
        }
    }

    /// Returns the processes that have a regular file open for writing, each in the form "name (pid 123)".
    /// Processes that cannot be inspected are omitted.
    ///
    /// @param file the stat data of the file, with the kernel's device number
    static List<String> programs(Stamp file) {
        List<String> programs = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                if (in(process, file) == Found.SOME) {
                    Bytes line = Bytes.wrap(Files.readAllBytes(process.resolve("comm")));
                    programs.add(Escaped.of(line.slice(0, Math.max(0, line.size() - 1))) + " (pid "
                            + process.getFileName() + ")");
                }
            }
        } catch (IOException | UncheckedIOException | java.nio.file.DirectoryIteratorException ended) {
            // The names are only used in a message, so an incomplete list is acceptable.
        }
        return programs;
    }

    private static Found in(Path process, Stamp file) {
        try {
            return writes(process, file) || maps(process, file) ? Found.SOME : Found.NONE;
        } catch (NoSuchFileException ended) {
            return Found.NONE;
        } catch (AccessDeniedException foreign) {
            return Found.UNKNOWN;
        } catch (IOException | java.nio.file.DirectoryIteratorException unreadable) {
            // A process that has just exited causes the same error as a process that this user may not inspect.
            // The extra check distinguishes the two cases.
            return Files.exists(process.resolve("exe")) ? Found.UNKNOWN : Found.NONE;
        }
    }

    private static boolean writes(Path process, Stamp file) throws IOException {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path descriptor : descriptors) {
                if (isOf(descriptor, file) && isForWriting(process, descriptor)) {
                    return true;
                }
            }
            return false;
        }
    }

    private static boolean isOf(Path descriptor, Stamp file) throws IOException {
        try {
            Object inode = Files.getAttribute(descriptor, "unix:ino");
            Object device = Files.getAttribute(descriptor, "unix:dev");
            return inode instanceof Long number
                    && number == file.inode()
                    && device instanceof Long packed
                    && device(packed) == file.device();
        } catch (NoSuchFileException closed) {
            return false;
        }
    }

    /// Converts glibc's packed `dev_t` to the form of [Statx#stamp].
    private static long device(long packed) {
        long major = (packed >>> 8 & 0xfff) | (packed >>> 32 & ~0xfffL);
        long minor = (packed & 0xff) | (packed >>> 12 & 0xffffff00L);
        return major << 32 | minor;
    }

    private static boolean isForWriting(Path process, Path descriptor) throws IOException {
        Path description = process.resolve("fdinfo").resolve(descriptor.getFileName());
        for (String line : lines(description)) {
            if (line.startsWith("flags:")) {
                return (Integer.parseUnsignedInt(line.substring(6).strip(), 8) & ACCESS_MODE) != 0;
            }
        }
        return true;
    }

    /// Checks whether a process has a shared writable mapping of the file. Only the inode is compared, because on
    /// some file systems the device in `/proc/PID/maps` differs from the device that stat(2) reports.
    private static boolean maps(Path process, Stamp file) throws IOException {
        String inode = Long.toUnsignedString(file.inode());
        for (String line : lines(process.resolve("maps"))) {
            String[] fields = line.split(" +", 6);
            if (fields.length >= 5
                    && fields[4].equals(inode)
                    && fields[1].charAt(1) == 'w'
                    && fields[1].endsWith("s")) {
                return true;
            }
        }
        return false;
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1).lines().toList();
    }
}
