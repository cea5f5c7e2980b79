package dev.lockstep.interfaces.cli.places;

import dev.lockstep.interfaces.cli.config.InstalledService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A temporary, non-recursive bind mount of a directory. The temporary mount exposes files that other mounts
/// below the directory hide. It also remains usable after the directory is unmounted from its original path.
final class SecondMount implements AutoCloseable {
    private final Path path;

    private SecondMount(Path path) {
        this.path = path;
    }

    Path path() {
        return path;
    }

    static SecondMount of(Path directory) throws IOException, InterruptedException {
        Path path = Files.createTempDirectory("lockstep-place").toRealPath();
        try {
            InstalledService.run("mount", "--bind", "--make-private", directory.toString(), path.toString());
        } catch (IOException refused) {
            Files.delete(path);
            throw refused;
        }
        return new SecondMount(path);
    }

    @Override
    public void close() throws IOException {
        try {
            InstalledService.tryToRun("umount", path.toString());
            Files.delete(path);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
