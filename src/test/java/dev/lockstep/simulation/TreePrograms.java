package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/// Adds whole directory trees from [FolderShape] to a script. Each tree is copied, unpacked, moved into the
/// folder, or written file by file as a real application would. The trees have their own random generator. The
/// other programs of the script may use the same names at the same time.
final class TreePrograms {
    private static final List<FolderShape> SHAPES = List.of(FolderShape.values());
    private static final String[] TOPS = {"a", "b", "tree", "tree"};
    private static final long MILLI = Duration.ofMillis(1).toNanos();
    private static final long MEGABYTE = 1 << 20;
    /// The first number that this class uses to identify writes (tokens) and open files (slots). The other
    /// programs of a script count from 1.
    private static final int FIRST_NUMBER = 1_000_000;

    private final Random random;
    private final int machines;
    private final long endNanos;
    private int lastNumber = FIRST_NUMBER;

    /// @param endNanos the time at which the other programs of the script have finished
    TreePrograms(long seed, int machines, long endNanos) {
        this.random = new Random(seed * 0x9E3779B97F4A7C15L + 4);
        this.machines = machines;
        this.endNanos = endNanos;
    }

    void addTo(List<Script.Line> lines) {
        for (int trees = random.nextInt(4) == 0 ? 2 : 1; trees > 0; trees--) {
            FolderShape shape = SHAPES.get(random.nextInt(SHAPES.size()));
            FolderTree tree = shape.tree(random.nextLong(), files(), bytes());
            new Arrival(tree, lines).write();
        }
    }

    /// Returns a random number of files for a tree. Occasionally the number is larger than a node can process in
    /// one batch, or larger than the node's queue of local changes.
    private int files() {
        return switch (random.nextInt(20)) {
            case 0 -> 300 + random.nextInt(1_500);
            case 1, 2, 3, 4, 5 -> 60 + random.nextInt(240);
            default -> 1 + random.nextInt(60);
        };
    }

    private long bytes() {
        return random.nextInt(200) == 0 ? 2 * FolderTree.FILE_BYTES_MAX : (1 + random.nextInt(8)) * MEGABYTE;
    }

    /// Generates the steps that add one tree to the folder of one machine.
    private final class Arrival {
        private final FolderTree tree;
        private final List<Script.Line> lines;
        private final int machine = 1 + random.nextInt(machines);
        private final RelativePath top = RelativePath.of(TOPS[random.nextInt(TOPS.length)]);
        /// The maximum pause between two steps. The length of the pause determines whether the node detects the
        /// files together or one by one.
        private final long pauseNanosMax = new long[] {0, MILLI / 50, MILLI, 20 * MILLI}[random.nextInt(4)];

        private final int firstContent = lastNumber;
        private long atNanos = random.nextLong(endNanos);

        private Arrival(FolderTree tree, List<Script.Line> lines) {
            this.tree = tree;
            this.lines = lines;
            lastNumber += tree.files().size();
        }

        void write() {
            switch (random.nextInt(4)) {
                case 0 -> moveIn();
                case 1 -> unpack();
                case 2 -> tree.files().forEach(this::writeAsItsProgram);
                default -> copy();
            }
            if (random.nextInt(4) == 0) {
                atNanos += random.nextLong(3_000 * MILLI);
                leave();
            }
        }

        private void moveIn() {
            for (FolderTree.File file : tree.files()) {
                then(new UserStep.Prepare(RelativePath.of(file.path()), token(file), copies(file)));
            }
            then(new UserStep.PutBack(top));
            if (random.nextInt(4) == 0) {
                // Set an old mtime, to imitate an archive that was fully unpacked before the node began to
                // watch the new directories.
                then(new UserStep.Touch(top, archivedNanos()));
            }
        }

        private void copy() {
            for (String directory : tree.directories()) {
                then(new UserStep.MakeDirectories(path(directory)));
            }
            tree.files().forEach(file -> save(file, path(file.path()), Opening.TRUNCATE));
        }

        /// Unpacks the tree as `tar -x` does, with the mtimes from the archive. Each directory has mode 0700
        /// until its last file has been written.
        private void unpack() {
            RelativePath directory = top;
            for (FolderTree.File file : tree.files()) {
                RelativePath path = path(file.path());
                if (!path.parent().equals(directory)) {
                    finish(directory);
                    directory = path.parent();
                    then(new UserStep.MakeDirectories(directory));
                    then(new UserStep.ChangeMode(directory, 0700));
                }
                save(file, path, Opening.EXCLUSIVE);
                then(new UserStep.Touch(path, archivedNanos()));
            }
            finish(directory);
        }

        private void finish(RelativePath directory) {
            then(new UserStep.Touch(directory, archivedNanos()));
            then(new UserStep.ChangeMode(directory, 0750));
        }

        private long archivedNanos() {
            return 1 + random.nextLong(1_000_000_000 * MILLI);
        }

        private void writeAsItsProgram(FolderTree.File file) {
            List<String> paths = file.paths();
            then(new UserStep.MakeDirectories(path(file.path()).parent()));
            then(new UserStep.MakeDirectories(path(paths.getFirst()).parent()));
            save(file, path(paths.getFirst()), Opening.TRUNCATE);
            for (int i = 1; i < paths.size(); i++) {
                then(new UserStep.Rename(path(paths.get(i - 1)), path(paths.get(i)), RenameMode.REPLACE));
            }
        }

        private void leave() {
            then(
                    random.nextBoolean()
                            ? new UserStep.RemoveTree(top)
                            : new UserStep.Rename(top, RelativePath.of("d"), RenameMode.REPLACE));
        }

        private void save(FolderTree.File file, RelativePath path, Opening opening) {
            int slot = ++lastNumber;
            then(new UserStep.Open(slot, path, opening));
            int begun = random.nextInt(4) == 0 ? copies(file) / 2 : 0;
            for (int copies : new int[] {begun, copies(file) - begun}) {
                if (copies > 0) {
                    then(new UserStep.Write(slot, token(file), copies));
                }
            }
            then(new UserStep.Close(slot));
        }

        private void then(UserStep step) {
            int afterOperations = random.nextInt(16) == 0 ? random.nextInt(20) : 0;
            lines.add(new Script.Line(atNanos, new Happening.Acts(machine, step, afterOperations)));
            atNanos += pauseNanosMax == 0 ? 0 : random.nextLong(pauseNanosMax);
        }

        private int token(FolderTree.File file) {
            return firstContent + file.content();
        }

        private RelativePath path(String below) {
            RelativePath path = top;
            for (Name name : RelativePath.of(below).names()) {
                path = path.child(name);
            }
            return path;
        }
    }

    private static int copies(FolderTree.File file) {
        return Math.ceilDiv((int) file.sizeBytes(), SimulatedUser.TOKEN_BYTES);
    }
}
