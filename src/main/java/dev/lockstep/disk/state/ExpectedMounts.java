package dev.lockstep.disk.state;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Distinguishes an unmounted disk from a lost disk. Without this check, a node with an unmounted disk would
/// appear to have lost its data, and would be replaced in the cluster. To prevent this, the mount points of the
/// folder and the state directory are recorded next to the settings file. `/etc/fstab` is checked as well.
/// Stateless.
public final class ExpectedMounts {
    private final Machine machine;
    private final Path record;
    private final Path fstab;

    /// @param record the file that lists the mount points, one per line
    ExpectedMounts(Machine machine, Path record, Path fstab) {
        this.machine = machine;
        this.record = record;
        this.fstab = fstab;
    }

    Path record() {
        return record;
    }

    Path fstab() {
        return fstab;
    }

    public static ExpectedMounts beside(Path settings) {
        return new ExpectedMounts(
                Machine.real(),
                settings.resolveSibling("." + settings.getFileName() + ".mounts"),
                Path.of("/etc/fstab"));
    }

    /// Durably records the current mount points of the node's folder and state directory. Does nothing if the
    /// settings file is on a read-only file system.
    public void remember(NodeHome home) {
        List<Path> mounted = machine.mountPoints();
        String text = directories(home)
                .flatMap(
                        directory -> mounted.stream()
                                .filter(directory::startsWith)
                                .max(Comparator.comparingInt(Path::getNameCount))
                                .stream())
                .filter(point ->
                        point.getNameCount() > 0 && !record.toAbsolutePath().startsWith(point))
                .distinct()
                .map(point -> point + "\n")
                .collect(Collectors.joining());
        try {
            if (text.isEmpty()) {
                Files.deleteIfExists(record);
            } else if (!lines(record).equals(text.lines().toList())) {
                new DurableFiles().write(record, Bytes.utf8(text));
            }
        } catch (IOException unwritable) {
            // The failure is ignored. An entry in fstab still reveals a missing mount.
        }
    }

    /// Checks whether a required disk is unmounted. Call this if the node's state directory appears to be missing
    /// or empty.
    ///
    /// @return a message for the administrator if the disk of the folder or of the state directory is not mounted
    public Optional<String> obstacle(NodeHome home) {
        List<Path> mounted = machine.mountPoints();
        Predicate<Path> isAway = point -> !mounted.isEmpty()
                && !mounted.contains(resolved(point))
                && directories(home).anyMatch(directory -> directory.startsWith(resolved(point)));
        return lines(record).stream()
                .map(Path::of)
                .filter(isAway)
                .findFirst()
                .map(point -> unmounted(point, "delete " + record))
                .or(() -> inFstab()
                        .filter(isAway)
                        .findFirst()
                        .map(point -> unmounted(point, "remove the line for this mount point from " + fstab)));
    }

    /// @throws StartRefused if [#obstacle] reports that a disk is not mounted
    public void require(NodeHome home) throws StartRefused {
        Optional<String> obstacle = obstacle(home);
        if (obstacle.isPresent()) {
            throw StartRefused.forNow(obstacle.get());
        }
    }

    private static String unmounted(Path point, String wayOut) {
        return "no disk is mounted at " + point
                + ": mount the disk (an empty one if the original is lost). To run the node without a disk there, "
                + wayOut;
    }

    /// The mount points that the machine mounts at boot, see fstab(5).
    private Stream<Path> inFstab() {
        return lines(fstab).stream()
                .map(line -> line.strip().split("\\s+"))
                .filter(words -> words.length > 3 && !words[0].startsWith("#") && words[1].startsWith("/"))
                .filter(words -> !List.of(words[3].split(",")).contains("noauto"))
                .map(words -> Path.of(Escaped.decodeOctal(words[1])))
                .filter(point -> point.getNameCount() > 0);
    }

    private static Stream<Path> directories(NodeHome home) {
        return Stream.of(home.folder(), home.state()).map(ExpectedMounts::resolved);
    }

    /// Follows the symlinks in the part of the path that exists.
    private static Path resolved(Path path) {
        Path absolute = path.toAbsolutePath().normalize();
        try {
            return absolute.toRealPath();
        } catch (IOException missing) {
            Path parent = absolute.getParent();
            return parent == null ? absolute : resolved(parent).resolve(absolute.getFileName());
        }
    }

    private static List<String> lines(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .toList();
        } catch (IOException none) {
            return List.of();
        }
    }
}
