package dev.lockstep.disk.folder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Reads the kernel's list of file locks, see proc_locks(5). It lists the locks of the processes that this process
/// can see. Reading it delays every lock operation on the machine for some milliseconds.
final class KernelLocks {
    private static final Path TABLE = Path.of("/proc/locks");
    /// Matches a lock that is not a lease, and captures the inode number that follows the device.
    private static final Pattern LOCK =
            Pattern.compile("^\\d+: (?:POSIX|FLOCK|OFDLCK) .* \\p{XDigit}+:\\p{XDigit}+:(\\d+) ");

    private KernelLocks() {}

    static Set<Long> inodeNumbers() throws IOException {
        return Files.readAllLines(TABLE).stream()
                .flatMap(line -> LOCK.matcher(line).results())
                .map(lock -> Long.parseUnsignedLong(lock.group(1)))
                .collect(Collectors.toSet());
    }
}
