package dev.lockstep.interfaces.volumes;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Deletes the sockets, FIFOs and device files that containers have left in a removed volume. These files are not
/// replicated, so the removal of the volume leaves them on their machine.
final class SpecialFiles extends SimpleFileVisitor<Path> {
    private final Set<Path> emptied = new HashSet<>();

    private SpecialFiles() {}

    /// Deletes the special files below a directory, and the directories that contained nothing else. Does nothing
    /// if the directory does not exist.
    static void deleteBelow(Path directory) throws IOException {
        if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            Files.walkFileTree(directory, new SpecialFiles());
        }
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
        if (attributes.isOther()) {
            delete(file);
        }
        return FileVisitResult.CONTINUE;
    }

    /// Ignores a file that has disappeared, because the node may be removing the volume's other files.
    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failed) throws IOException {
        if (failed instanceof NoSuchFileException) {
            return FileVisitResult.CONTINUE;
        }
        throw failed;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException failed) throws IOException {
        try {
            if (emptied.remove(directory)) {
                delete(directory);
            }
        } catch (DirectoryNotEmptyException kept) {
            // The directory has ignored files, or files that the node has not removed yet.
        }
        return FileVisitResult.CONTINUE;
    }

    private void delete(Path entry) throws IOException {
        Files.deleteIfExists(entry);
        emptied.add(entry.resolveSibling(""));
    }
}
