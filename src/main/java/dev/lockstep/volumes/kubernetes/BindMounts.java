package dev.lockstep.volumes.kubernetes;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.lockstep.volumes.VolumeName;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Makes, finds and ends the bind mounts of this process's mount namespace. Paths are real ones. Thread-safe.
///
/// @param scratch a directory whose mounts propagate nowhere
record BindMounts(Path scratch) {
    private static final long MS_REMOUNT = 32;
    private static final long MS_BIND = 4096;
    private static final int UMOUNT_NOFOLLOW = 8;
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");
    private static final long ERRNO_OFFSET =
            Linker.Option.captureStateLayout().byteOffset(MemoryLayout.PathElement.groupElement("errno"));
    private static final MethodHandle MOUNT =
            function("mount", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS));
    private static final MethodHandle UNMOUNT = function("umount2", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));

    /// The options that a bind mount can have for itself.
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

    /// @param root the mounted directory, as a path in its own file system
    record Bound(String root, Path target, Set<Restriction> restrictions) {
        boolean isOf(VolumeName volume) {
            return root.endsWith("/" + volume.text());
        }
    }

    /// All mounts, later ones last; see proc_pid_mountinfo(5).
    List<Bound> all() throws IOException {
        List<Bound> all = new ArrayList<>();
        String table = new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8);
        for (String line : table.split("\n")) {
            String[] fields = line.split(" ");
            all.add(new Bound(
                    unescape(fields[3]).replaceFirst("//deleted$", ""),
                    Path.of(unescape(fields[4])),
                    Arrays.stream(fields[5].split(","))
                            .flatMap(option -> Restriction.of(option).stream())
                            .collect(Collectors.toSet())));
        }
        return all;
    }

    private static String unescape(String field) {
        return ESCAPE.matcher(field)
                .replaceAll(octal -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(octal.group(1), 8))));
    }

    /// The topmost mount at the target.
    Optional<Bound> at(Path target) throws IOException {
        return all().reversed().stream()
                .filter(one -> one.target().equals(target))
                .findFirst();
    }

    /// Restrictions take a remount, which does not propagate to other namespaces. So they are set on a mount in
    /// the scratch directory, and that is bound to the target. The restrictions of the source remain.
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
        call("unmount " + target, (arena, state) ->
                (int) UNMOUNT.invokeExact(state, arena.allocateFrom(target.toString()), UMOUNT_NOFOLLOW));
    }

    private static void mount(Path source, Path target, long flags) throws IOException {
        call("mount " + source + " at " + target, (arena, state) -> (int) MOUNT.invokeExact(
                state,
                arena.allocateFrom(source.toString()),
                arena.allocateFrom(target.toString()),
                MemorySegment.NULL,
                flags,
                MemorySegment.NULL));
    }

    @FunctionalInterface
    private interface MountCall {
        int make(Arena arena, MemorySegment state) throws Throwable;
    }

    private static void call(String action, MountCall call) throws IOException {
        int errno;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
            errno = call.make(arena, state) == 0 ? 0 : state.get(JAVA_INT, ERRNO_OFFSET);
        } catch (Throwable impossible) {
            throw new IllegalStateException("cannot " + action, impossible);
        }
        if (errno != 0) {
            throw new IOException("cannot " + action + ": " + describe(errno));
        }
    }

    private static String describe(int errno) {
        return switch (errno) {
            case 1 -> "the container is not privileged";
            case 2 -> "no such directory";
            case 16 -> "it is in use";
            default -> "errno " + errno;
        };
    }

    @SuppressWarnings("restricted") // Java has no other way to mount, and an image need not have mount(8)
    private static MethodHandle function(String name, FunctionDescriptor shape) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name), shape, Linker.Option.captureCallState("errno"));
    }
}
