package dev.lockstep.disk.state;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The directories that `lockstep place` has bind-mounted into a folder on this machine, which are called
/// "places". Each place is a line of `/etc/fstab` with the option `x-lockstep`, see fstab(5).
public final class Places {
    private static final String MARK = "x-lockstep";

    /// The mount options. They include `nofail`, because a missing directory must not stop the machine from
    /// booting.
    private static final String OPTIONS = "bind,nofail,x-systemd.before=lockstep.service," + MARK;

    private static final Pattern TO_ESCAPE = Pattern.compile("[ \t\n\\\\]");

    private final Path fstab;

    /// @param directory the original directory, where programs use the files
    /// @param point the full path of the mount point in the folder
    public record Mount(Path directory, Path point) {
        public Path folder() {
            return point.resolveSibling("");
        }
    }

    public Places(Path fstab) {
        this.fstab = fstab;
    }

    public Path fstab() {
        return fstab;
    }

    public static Places ofMachine() {
        return new Places(Path.of("/etc/fstab"));
    }

    /// Returns all bind mounts that `lockstep place` has added, or an empty list if fstab cannot be read.
    public List<Mount> all() {
        return Io.orElse(
                () -> lines().stream().flatMap(line -> mount(line).stream()).toList(), List.of());
    }

    /// Returns the bind mounts that `lockstep place` has added to one folder.
    public List<Mount> of(Path folder) {
        return all().stream()
                .filter(place -> Io.orElse(() -> Files.isSameFile(folder, place.folder()), false))
                .toList();
    }

    /// Translates a path below a bind-mounted directory to the path of the same file in the folder. Any other
    /// path is returned unchanged.
    public Path inFolder(Path path) {
        return all().stream()
                .filter(one -> path.startsWith(one.directory()))
                .map(one -> one.point().resolve(one.directory().relativize(path)))
                .findFirst()
                .orElse(path);
    }

    public void add(Mount mount) throws IOException {
        List<String> lines = without(mount);
        lines.add(field(mount.directory()) + " " + field(mount.point()) + " none " + OPTIONS + " 0 0");
        write(lines);
    }

    public void remove(Mount mount) throws IOException {
        write(without(mount));
    }

    private List<String> without(Mount gone) throws IOException {
        List<String> lines = new ArrayList<>(lines());
        lines.removeIf(line -> mount(line).equals(Optional.of(gone)));
        return lines;
    }

    /// Reads fstab as Latin-1, which maps each byte to one character, so that other lines are written back
    /// unchanged.
    private List<String> lines() throws IOException {
        return Files.exists(fstab) ? Files.readAllLines(fstab, StandardCharsets.ISO_8859_1) : List.of();
    }

    private static Optional<Mount> mount(String line) {
        String[] fields = line.strip().split("[ \t]+");
        return fields.length > 3
                        && !fields[0].startsWith("#")
                        && List.of(fields[3].split(",")).contains(MARK)
                ? Optional.of(new Mount(path(fields[0]), path(fields[1])))
                : Optional.empty();
    }

    private static Path path(String field) {
        String bytes = Escaped.decodeOctal(field);
        return Path.of(new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
    }

    private static String field(Path path) {
        String bytes = new String(path.toString().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return TO_ESCAPE
                .matcher(bytes)
                .replaceAll(one ->
                        String.format(Locale.ROOT, "\\\\%03o", (int) one.group().charAt(0)));
    }

    /// Replaces fstab atomically, because the machine needs this file to boot.
    private void write(List<String> lines) throws IOException {
        String text = lines.stream().map(line -> line + "\n").collect(Collectors.joining());
        if (!new DurableFiles().tryRewrite(fstab, Bytes.wrap(text.getBytes(StandardCharsets.ISO_8859_1)))) {
            throw new IOException("cannot update " + fstab + ": the file is a mount point or is read-only");
        }
    }
}
