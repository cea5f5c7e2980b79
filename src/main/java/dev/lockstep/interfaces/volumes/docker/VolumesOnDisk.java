package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Finds the Docker volumes whose directory and metadata file are both in this machine's folder. Reads the disk
/// directly, so it works while the node is down.
final class VolumesOnDisk {
    private static final String RECORD_ENDING = ".json";

    private final Path folder;

    VolumesOnDisk(Path folder) {
        this.folder = folder;
    }

    boolean has(VolumeName name) {
        return Files.isDirectory(folder.resolve(name.path()))
                && Files.exists(records().resolve(name.text() + RECORD_ENDING));
    }

    /// Returns the names of the volumes in sorted order.
    List<VolumeName> list() throws IOException {
        if (!Files.isDirectory(records())) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(records())) {
            return files.map(file -> file.getFileName().toString())
                    .filter(file -> file.endsWith(RECORD_ENDING))
                    .map(file -> file.substring(0, file.length() - RECORD_ENDING.length()))
                    .filter(VolumeName::isValid)
                    .map(VolumeName::new)
                    .filter(this::has)
                    .sorted()
                    .toList();
        }
    }

    private Path records() {
        return folder.resolve("volumes/.records");
    }
}
