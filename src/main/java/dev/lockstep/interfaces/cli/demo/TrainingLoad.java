package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// The work that the training run does in the folders of one cluster. Each method returns when all folders have the
/// result.
final class TrainingLoad {
    static final String TREE = "tree";

    private static final Duration ARRIVAL_MAX = Duration.ofMinutes(2);
    private static final int FILES_IN_DIRECTORY = 16;
    private static final int SMALL_WORDS = 100;
    /// A file of this size is too large for the Raft log.
    private static final int MEDIUM_WORDS = 5000;

    private final List<Path> folders;

    TrainingLoad(List<Path> folders) {
        this.folders = List.copyOf(folders);
    }

    /// Creates, edits, renames or deletes one file, depending on `number`. The nodes take turns making the edits.
    void edit(int number) throws IOException, InterruptedException {
        String name = "f" + number % 40;
        Path file = folders.get(number / 8 % folders.size()).resolve(name);
        byte[] content = ("edit " + number).repeat(10).getBytes(StandardCharsets.UTF_8);
        if (number % 16 == 15) {
            Files.deleteIfExists(file);
            return;
        }
        if (number % 16 == 7) {
            replace(file, content);
        } else {
            Files.write(file, content);
        }
        awaitContent(name, content);
    }

    void saveMediumFile() throws IOException, InterruptedException {
        byte[] content = "medium ".repeat(MEDIUM_WORDS).getBytes(StandardCharsets.UTF_8);
        Files.write(folders.getFirst().resolve("medium"), content);
        awaitContent("medium", content);
    }

    /// Does what `cp -r`, `rsync` and `chmod -R` do to a tree, which is then at [#TREE].
    void writeTree(int smallFiles, int mediumFiles) throws IOException, InterruptedException {
        Tree tree = new Tree(smallFiles + mediumFiles, mediumFiles);
        tree.copy();
        tree.update();
        tree.changePermissions();
    }

    /// Writes files that cost little to hash and to encrypt. Unlike the other methods, this one does not wait for them.
    void writeTinyFiles(int files) throws IOException {
        for (int file = 0; file < files; file++) {
            Path path = folders.getFirst().resolve(Tree.name(file));
            Files.createDirectories(path.getParent());
            Files.write(path, tinyContent(file));
        }
    }

    void awaitTinyFiles(int files) throws IOException, InterruptedException {
        for (int file = 0; file < files; file++) {
            awaitContent(Tree.name(file), tinyContent(file));
        }
    }

    private static byte[] tinyContent(int file) {
        return Integer.toString(file).getBytes(StandardCharsets.UTF_8);
    }

    void deleteTree() throws IOException, InterruptedException {
        DurableFiles.removeTree(folders.getLast().resolve(TREE));
        await("a deletion", TREE, Files::notExists);
    }

    private final class Tree {

        private static final int UPDATED_EVERY = 3;

        private final int files;
        private final int mediumFiles;

        private Tree(int files, int mediumFiles) {
            this.files = files;
            this.mediumFiles = mediumFiles;
        }

        /// The first half of the files is moved into the folder, so the node finds them by listing directories. The
        /// second half is written in place, so the node receives inotify events.
        private void copy() throws IOException, InterruptedException {
            Path folder = folders.getLast();
            Path outside = folder.resolveSibling("outside");
            for (int file = 0; file < files; file++) {
                if (file == files / 2) {
                    Files.move(outside.resolve(TREE), folder.resolve(TREE));
                }
                Path path = (file < files / 2 ? outside : folder).resolve(name(file));
                Files.createDirectories(path.getParent());
                Files.write(path, content(file, "new"));
            }
            for (int file = 0; file < files; file++) {
                awaitContent(name(file), content(file, "new"));
            }
        }

        private void update() throws IOException, InterruptedException {
            for (int file = 0; file < files; file += UPDATED_EVERY) {
                replace(folders.getLast().resolve(name(file)), content(file, "edited"));
            }
            for (int file = 0; file < files; file += UPDATED_EVERY) {
                awaitContent(name(file), content(file, "edited"));
            }
        }

        private void changePermissions() throws IOException, InterruptedException {
            Set<PosixFilePermission> wanted = PosixFilePermissions.fromString("rw-rw----");
            for (int file = 0; file < files; file++) {
                Files.setPosixFilePermissions(folders.getLast().resolve(name(file)), wanted);
            }
            for (int file = 0; file < files; file++) {
                await(
                        "a permission",
                        name(file),
                        path -> Files.getPosixFilePermissions(path).equals(wanted));
            }
        }

        private static String name(int file) {
            int directory = file / FILES_IN_DIRECTORY;
            return TREE + "/d" + directory / FILES_IN_DIRECTORY + "/d" + directory + "/f" + file;
        }

        /// The medium-sized files are spread evenly over the tree.
        private byte[] content(int file, String version) {
            boolean isMedium = (long) file * mediumFiles % files < mediumFiles;
            return (version + " file " + file)
                    .repeat(isMedium ? MEDIUM_WORDS : SMALL_WORDS)
                    .getBytes(StandardCharsets.UTF_8);
        }
    }

    private static void replace(Path file, byte[] content) throws IOException {
        Path written = Files.write(file.resolveSibling(file.getFileName() + ".new"), content);
        Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private void awaitContent(String name, byte[] content) throws IOException, InterruptedException {
        await("an edit", name, path -> Files.exists(path) && Arrays.equals(Files.readAllBytes(path), content));
    }

    private void await(String change, String name, DirectoryStream.Filter<Path> hasArrived)
            throws IOException, InterruptedException {
        for (Path folder : folders) {
            Path path = folder.resolve(name);
            if (!Polling.every(Duration.ofNanos(200_000)).atMost(ARRIVAL_MAX).until(() -> hasArrived.accept(path))) {
                throw new IOException(change + " was not replicated in time: " + path);
            }
        }
    }
}
