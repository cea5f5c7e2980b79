package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.base.model.Escaped;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Creates, lists and removes the bind mounts in this process's mount namespace. Paths must not contain symlinks.
/// Thread-safe.
final class BindMounts {
    private static final long MS_REMOUNT = 32;
    private static final long MS_BIND = 4096;
    private static final int UMOUNT_NOFOLLOW = 8;

    private final Path scratch;

    /// The mount options that can be set for an individual bind mount.
    enum Restriction {
        READ_ONLY("ro", 1),
        NO_SETUID("nosuid", 2),
        NO_DEVICES("nodev", 4),
        NO_PROGRAMS("noexec", 8),
        NO_ACCESS_TIMES("noatime", 1024);

        final String option;
        private final long flag;

        Restriction(String option, long flag) {
            this.option = option;
            this.flag = flag;
        }

        static Optional<Restriction> of(String option) {
            return Arrays.stream(values())
                    .filter(one -> one.option.equals(option))
                    .findFirst();
        }
    }

    /// @param root the mounted directory, as a path within its own file system
    record Bound(String root, Path target, Set<Restriction> restrictions) {
        boolean isOf(VolumeName volume) {
            return root.endsWith("/" + volume.text());
        }
    }

    /// @param scratch a directory whose mounts do not propagate to other namespaces
    BindMounts(Path scratch) {
        this.scratch = scratch;
    }

    /// Returns all mounts, with the most recent mounts last; see proc_pid_mountinfo(5).
    List<Bound> all() throws IOException {
        List<Bound> all = new ArrayList<>();
        String table = new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8);
        for (String line : table.split("\n")) {
            String[] fields = line.split(" ");
            all.add(new Bound(
                    Escaped.decodeOctal(fields[3]).replaceFirst("//deleted$", ""),
                    Path.of(Escaped.decodeOctal(fields[4])),
                    Arrays.stream(fields[5].split(","))
                            .flatMap(option -> Restriction.of(option).stream())
                            .collect(Collectors.toSet())));
        }
        return all;
    }

    /// Returns the topmost mount at the target.
    Optional<Bound> at(Path target) throws IOException {
        return all().reversed().stream()
                .filter(one -> one.target().equals(target))
                .findFirst();
    }

    /// Bind-mounts `source` at `target`. Setting restrictions (mount options such as read-only) requires a
    /// remount, and a remount does not propagate to other namespaces. The restrictions are therefore set on a
    /// temporary mount in the scratch directory, and that temporary mount is then bound to the target. The new
    /// mount also keeps the restrictions of the source.
    void bind(Path source, Path target, Set<Restriction> restrictions) throws IOException {
        Path between = Files.createTempDirectory(scratch, "mount").toRealPath();
        try {
            mount(source, between, MS_BIND);
            try {
                Set<Restriction> all = EnumSet.noneOf(Restriction.class);
                all.addAll(restrictions);
                at(between).ifPresent(inherited -> all.addAll(inherited.restrictions()));
                mount(
                        source,
                        between,
                        MS_BIND
                                | MS_REMOUNT
                                | all.stream().mapToLong(one -> one.flag).sum());
                mount(between, target, MS_BIND);
            } finally {
                unbind(between);
            }
        } finally {
            Files.delete(between);
        }
    }

    void unbind(Path target) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            long point = arena.allocateFrom(target.toString()).address();
            require(NativeCalls.call(SystemCall.UMOUNT2, point, UMOUNT_NOFOLLOW), "unmount " + target);
        }
    }

    private static void mount(Path source, Path target, long flags) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            long from = arena.allocateFrom(source.toString()).address();
            long point = arena.allocateFrom(target.toString()).address();
            require(NativeCalls.call(SystemCall.MOUNT, from, point, 0, flags), "mount " + source + " at " + target);
        }
    }

    private static void require(long result, String action) throws IOException {
        if (result < 0) {
            throw new IOException("cannot " + action + ": " + describe((int) -result));
        }
    }

    private static String describe(int errno) {
        return switch (errno) {
            case 1 -> "the container is not privileged";
            case 2 -> "no such directory";
            case 16 -> "the mount point is in use";
            default -> "errno " + errno;
        };
    }
}
