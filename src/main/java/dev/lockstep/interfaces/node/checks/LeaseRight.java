package dev.lockstep.interfaces.node.checks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Whether this process may take leases, by which it finds the files that programs have open for writing. The kernel
/// grants one to the file's owner, and to a process with `CAP_LEASE` in the first user namespace; to nobody while
/// `fs.leases-enable` is 0. See fcntl(2) and user_namespaces(7).
///
/// @param proc mount point of procfs
public record LeaseRight(Path proc) {
    private static final long CAP_CHOWN = 1L;
    private static final long CAP_DAC_OVERRIDE = 1L << 1;
    private static final long CAP_LEASE = 1L << 28;
    private static final List<String> ALL_USERS = List.of("0", "0", "4294967295");
    private static final int FILE_SYSTEM_USER = 3;
    private static final int SAMPLED_MAX = 1_000;
    private static final String RISK =
            "writes to an open file can be lost from a minute after another server has replaced it: ";

    /// The risk, its cause and the remedy in one line. Empty if the node has the right, if that is unknown, or if it
    /// needs none: an ordinary user's node whose folder has only that user's files.
    public Optional<String> lack(Path folder) {
        if (words("sys/fs/leases-enable", "").equals(List.of("0"))) {
            return Optional.of(RISK + "leases are switched off; sysctl -w fs.leases-enable=1, and restart the node");
        }
        List<String> effective = words("self/status", "CapEff:");
        List<String> users = words("self/status", "Uid:");
        if (effective.isEmpty() || users.size() <= FILE_SYSTEM_USER) {
            return Optional.empty();
        }
        long capabilities = Long.parseUnsignedLong(effective.getFirst(), 16);
        List<String> mapped = words("self/uid_map", "");
        boolean isInFirstNamespace = mapped.isEmpty() || mapped.equals(ALL_USERS);
        if (isInFirstNamespace && (capabilities & CAP_LEASE) != 0) {
            return Optional.empty();
        }
        boolean servesOthers = (capabilities & (CAP_CHOWN | CAP_DAC_OVERRIDE)) != 0;
        if (!servesOthers && !hasOtherOwner(folder, Integer.parseUnsignedInt(users.get(FILE_SYSTEM_USER)))) {
            return Optional.empty();
        }
        return Optional.of(RISK
                + (isInFirstNamespace
                        ? "the node lacks CAP_LEASE for other users' files; give its container --cap-add LEASE, or its"
                                + " unit AmbientCapabilities=CAP_LEASE"
                        : "in a user namespace CAP_LEASE does not count for other users' files; run the node outside"
                                + " of it, in a container with --userns=host --cap-add LEASE"));
    }

    /// The words after the prefix, in the first line that has it; empty if unknown.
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

    /// Judges by the first entries of the folder, up to the first directory that cannot be read.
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
