package dev.lockstep.disk.state;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/// The files through which the two containers of a Kubernetes pod cooperate. The volume driver writes them, and
/// the node and `container.sh` read them. Outside Kubernetes, the directory does not exist. Thread-safe.
public final class PodFiles {
    /// The file that contains the pod's namespace and name, as `NAMESPACE/NAME`.
    public static final String NAME = "pod";
    /// The file that exists while applications write into a directory that is not their volume any more. It
    /// describes one such mount.
    public static final String STALE_MOUNT = "stale-mount";
    /// The file that contains `ready`, or the reason why the pod is not ready.
    public static final String READINESS = "readiness";

    private final Path directory;

    public PodFiles(Path directory) {
        this.directory = directory;
    }

    public Path directory() {
        return directory;
    }

    public static PodFiles beside(Path state) {
        return new PodFiles(state.resolveSibling("kubernetes"));
    }

    /// Returns whether the node runs in a pod.
    public boolean exist() {
        return Files.isDirectory(directory);
    }

    /// Returns the file that keeps the node from starting. An administrator creates it.
    public Path hold() {
        return directory.resolve("hold");
    }

    public Optional<String> name() {
        return read(NAME);
    }

    public Optional<String> staleMount() {
        return read(STALE_MOUNT);
    }

    private Optional<String> read(String name) {
        Path file = directory.resolve(name);
        try {
            return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
        } catch (IOException justDeleted) {
            return Optional.empty();
        }
    }

    /// Replaces a file atomically, unless it already has this text. The file is durable on return.
    public void write(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        if (!Files.exists(file) || !Files.readString(file).equals(text)) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            new DurableFiles().write(file, Bytes.utf8(text));
        }
    }

    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }
}
