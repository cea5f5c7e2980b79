package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Reads the mounts below a folder from the kernel's mount table, see proc_pid_mountinfo(5). Thread-safe.
final class MountTable {
    private static final Path TABLE = Path.of("/proc/self/mountinfo");
    private static final int POINT = 4;

    private final Path folder;
    private List<Mounted> before;

    /// @param number the kernel's id of the mount
    private record Mounted(String number, RelativePath point) {}

    MountTable(Path folder) {
        this.folder = folder;
        this.before = mounted();
    }

    /// Reads the mount table again, and returns whether a file system was mounted or unmounted since the last
    /// call.
    synchronized boolean refresh() {
        List<Mounted> now = mounted();
        boolean hasChanged = !now.equals(before);
        before = now;
        return hasChanged;
    }

    List<RelativePath> points() {
        return mounted().stream().map(Mounted::point).distinct().toList();
    }

    private List<Mounted> mounted() {
        try {
            String path = text(PathBytes.of(folder.toRealPath()));
            String above = path.endsWith("/") ? path : path + "/";
            return Files.readString(TABLE, StandardCharsets.ISO_8859_1)
                    .lines()
                    .map(line -> line.split(" "))
                    .filter(words -> Escaped.decodeOctal(words[POINT]).startsWith(above))
                    .map(words -> new Mounted(
                            words[0], path(Escaped.decodeOctal(words[POINT]).substring(above.length()))))
                    .toList();
        } catch (IOException unknown) {
            return List.of();
        }
    }

    private static String text(Bytes bytes) {
        return new String(bytes.toArray(), StandardCharsets.ISO_8859_1);
    }

    private static RelativePath path(String text) {
        return RelativePath.of(Bytes.wrap(text.getBytes(StandardCharsets.ISO_8859_1)));
    }
}
