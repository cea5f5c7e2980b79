package dev.lockstep.interfaces.node.checks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Checks whether this process may take file leases, which the node uses to detect files that are open for
/// writing.
///
/// The kernel grants a lease to the owner of the file, and to a process with `CAP_LEASE` in the initial user
/// namespace. With `CAP_SETUID`, the node takes the lease as the file's owner. The kernel grants no leases while
/// `fs.leases-enable` is 0. See fcntl(2) and user_namespaces(7).
public final class LeasePermission {
    private static final long CAP_CHOWN = 1L;
    private static final long CAP_DAC_OVERRIDE = 1L << 1;
    private static final long CAP_SETUID = 1L << 7;
    private static final long CAP_LEASE = 1L << 28;
    private static final List<String> ALL_USERS = List.of("0", "0", "4294967295");
    private static final int FILE_SYSTEM_USER = 3;
    private static final int SAMPLED_MAX = 1_000;
    private static final String RISK =
            "if a program keeps a file open for over a minute after another server has replaced the file, later writes"
                    + " can be lost. Cause: ";

    private final Path proc;

    /// @param proc the mount point of procfs
    public LeasePermission(Path proc) {
        this.proc = proc;
    }

    /// Returns a one-line warning if the node cannot take file leases. The warning states the risk, the cause and
    /// the remedy. Returns empty if the node can take leases, or if the check is inconclusive. An ordinary user
    /// who owns all files in the folder can take leases without any capability.
    public Optional<String> lack(Path folder) {
        if (words("sys/fs/leases-enable", "").equals(List.of("0"))) {
            return Optional.of(
                    RISK + "file leases are disabled; run sysctl -w fs.leases-enable=1, and restart the node");
        }
        List<String> effective = words("self/status", "CapEff:");
        List<String> users = words("self/status", "Uid:");
        if (effective.isEmpty() || users.size() <= FILE_SYSTEM_USER) {
            return Optional.empty();
        }
        long capabilities = Long.parseUnsignedLong(effective.getFirst(), 16);
        List<String> mapped = words("self/uid_map", "");
        boolean isInFirstNamespace = mapped.isEmpty() || mapped.equals(ALL_USERS);
        if ((capabilities & CAP_SETUID) != 0 || (isInFirstNamespace && (capabilities & CAP_LEASE) != 0)) {
            return Optional.empty();
        }
        boolean servesOthers = (capabilities & (CAP_CHOWN | CAP_DAC_OVERRIDE)) != 0;
        if (!servesOthers && !hasOtherOwner(folder, Integer.parseUnsignedInt(users.get(FILE_SYSTEM_USER)))) {
            return Optional.empty();
        }
        return Optional.of(RISK
                + (isInFirstNamespace
                        ? "the node needs CAP_LEASE for other users' files; start the node's container with --cap-add"
                                + " LEASE, or set AmbientCapabilities=CAP_LEASE in the systemd unit"
                        : "in a user namespace, the node needs CAP_SETUID for other users' files; run the node as root,"
                                + " and start its container with --cap-add SETUID"));
    }

    /// Finds the first line of a procfs file that starts with `prefix`, and returns the remaining words of that
    /// line. Returns an empty list if there is no such line or the file cannot be read.
    private List<String> words(String file, String prefix) {
        try (Stream<String> lines = Files.lines(proc.resolve(file))) {
            return lines.filter(line -> line.startsWith(prefix))
                    .findFirst()
                    .map(line -> List.of(line.substring(prefix.length()).strip().split("\\s+")))
                    .orElse(List.of());
        } catch (IOException | UncheckedIOException unknown) {
            return List.of();
        }
    }

    /// Returns whether the folder contains a file of another user. Only samples the first entries of the folder,
    /// and stops at the first unreadable directory.
    private static boolean hasOtherOwner(Path folder, int user) {
        try (Stream<Path> entries = Files.walk(folder.toRealPath())) {
            return entries.limit(SAMPLED_MAX).anyMatch(entry -> isFileOfOther(entry, user));
        } catch (IOException | UncheckedIOException unknown) {
            return false;
        }
    }

    private static boolean isFileOfOther(Path entry, int user) {
        try {
            return Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS)
                    && !Files.getAttribute(entry, "unix:uid", LinkOption.NOFOLLOW_LINKS)
                            .equals(user);
        } catch (IOException gone) {
            return false;
        }
    }
}
