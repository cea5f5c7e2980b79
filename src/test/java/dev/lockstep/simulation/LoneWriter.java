package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Generates programs that all run on one machine, so the other machines only receive changes. The programs save,
/// rename and replace files in all common ways. Occasionally the programs make more changes at once than a node
/// can process in one batch.
final class LoneWriter {
    static final int MACHINE = 1;
    private static final String[] NAMES = {"a", "b", "c", "d", "e"};
    private static final long MILLI = 1_000_000;
    private static final int MANY = 900;

    private final Random random;
    private final List<Script.Line> lines;
    private long nowNanos;
    private long pauseNanosMax;
    private int lastToken;

    /// @param lines the list to which the steps of the programs are added
    LoneWriter(Random random, List<Script.Line> lines, long nowNanos) {
        this.random = random;
        this.lines = lines;
        this.nowNanos = nowNanos;
    }

    /// Adds the steps of the programs to the script.
    ///
    /// @return the time in nanoseconds at which the last program ends
    long write() {
        boolean isMany = random.nextInt(100) == 0;
        int programs = isMany ? 1 : 4 + random.nextInt(12);
        for (int i = 0; i < programs; i++) {
            // Depending on the pause, the node detects the steps all together, one by one, or in groups.
            pauseNanosMax = new long[] {0, 0, MILLI / 100, 2 * MILLI, 40 * MILLI, 2_000 * MILLI}[random.nextInt(6)];
            if (isMany) {
                pauseNanosMax = Math.min(pauseNanosMax, MILLI / 100);
                renumber(RelativePath.of("many"), 250 + random.nextInt(random.nextInt(4) == 0 ? MANY : 100));
            } else {
                program(path());
            }
            nowNanos += random.nextInt(3) == 0 ? 0 : random.nextLong(3_000 * MILLI);
        }
        return nowNanos;
    }

    private void program(RelativePath path) {
        then(new UserStep.MakeDirectories(path.parent()));
        switch (random.nextInt(13)) {
            case 0 -> save(path);
            case 1, 2 -> saveByRename(path);
            case 3 -> saveWithBackup(path);
            case 4 -> renumber(path.parent(), 2 + random.nextInt(8));
            case 5 -> rotateLogs(path);
            case 6, 7 -> copyAll(path.parent(), random.nextBoolean());
            case 8, 9 -> deploy(path);
            case 10 -> unpack(path, 1 + random.nextInt(80));
            case 11 -> then(new UserStep.RemoveTree(path));
            default -> {
                then(new UserStep.MakeDirectories(path().parent()));
                rename(path, path());
            }
        }
    }

    private void then(UserStep step) {
        int afterOperations = random.nextInt(4) == 0 ? random.nextInt(20) : 0;
        lines.add(new Script.Line(nowNanos, new Happening.Acts(MACHINE, step, afterOperations)));
        nowNanos += pauseNanosMax == 0 ? 0 : random.nextLong(pauseNanosMax);
    }

    private void rename(RelativePath from, RelativePath to) {
        then(new UserStep.Rename(from, to, RenameMode.REPLACE));
    }

    private void save(RelativePath path) {
        int token = ++lastToken;
        then(new UserStep.Open(token, path, random.nextInt(4) == 0 ? Opening.APPEND : Opening.TRUNCATE));
        then(new UserStep.Write(token, token, random.nextInt(30) == 0 ? 4500 : 1));
        then(new UserStep.Close(token));
    }

    private void saveByRename(RelativePath path) {
        RelativePath written = beside(path, ".new");
        save(written);
        rename(written, path);
    }

    private void saveWithBackup(RelativePath path) {
        if (random.nextBoolean()) {
            then(new UserStep.Link(path, beside(path, "~")));
            saveByRename(path);
        } else {
            rename(path, beside(path, "~"));
            save(path);
        }
    }

    /// Creates numbered files, and then renumbers them with renames. One of four patterns is chosen at random:
    /// shift all numbers up, shift them down, shift them up and back down, or rotate them.
    private void renumber(RelativePath directory, int count) {
        List<RelativePath> names = IntStream.rangeClosed(0, count)
                .mapToObj(number -> directory.child(Name.of("%04d".formatted(number))))
                .toList();
        then(new UserStep.MakeDirectories(directory));
        names.subList(0, count).forEach(this::save);
        if (random.nextBoolean()) {
            nowNanos += random.nextLong(2_000 * MILLI);
        }
        int turns = random.nextInt(4);
        if (turns != 1) {
            IntStream.range(0, count).map(i -> count - 1 - i).forEach(i -> rename(names.get(i), names.get(i + 1)));
        }
        if (turns == 2) {
            rename(names.getLast(), names.getFirst());
        } else if (turns != 0) {
            IntStream.range(0, count).forEach(i -> rename(names.get(i + 1), names.get(i)));
        }
    }

    private void rotateLogs(RelativePath path) {
        for (int number = 3; number > 0; number--) {
            rename(beside(path, "." + number), beside(path, "." + (number + 1)));
        }
        rename(path, beside(path, ".1"));
        save(path);
    }

    /// Writes several files in the way that rsync does: under temporary names that are then renamed.
    private void copyAll(RelativePath directory, boolean isDelayed) {
        List<RelativePath> copied = new ArrayList<>();
        for (String name : NAMES) {
            RelativePath path = directory.child(Name.of(name));
            RelativePath written =
                    isDelayed ? directory.child(Name.of(".~tmp~")).child(path.name()) : beside(path, ".Xy2");
            then(new UserStep.MakeDirectories(written.parent()));
            save(written);
            if (isDelayed) {
                copied.add(written);
            } else {
                rename(written, path);
            }
        }
        copied.forEach(written -> rename(written, directory.child(written.name())));
        then(new UserStep.RemoveDirectory(directory.child(Name.of(".~tmp~"))));
    }

    /// Replaces the directory at the path with a newly unpacked tree.
    private void deploy(RelativePath path) {
        RelativePath next = beside(path, ".next");
        unpack(next, 1 + random.nextInt(6));
        switch (random.nextInt(3)) {
            case 0 -> {
                then(new UserStep.Rename(path, next, RenameMode.EXCHANGE));
                then(new UserStep.RemoveTree(next));
            }
            case 1 -> {
                rename(path, beside(path, ".old"));
                rename(next, path);
                then(new UserStep.RemoveTree(beside(path, ".old")));
            }
            default -> {
                then(new UserStep.RemoveTree(path));
                rename(next, path);
            }
        }
    }

    private void unpack(RelativePath path, int files) {
        for (int i = 0; i < files; i++) {
            RelativePath directory = i % 3 == 0 ? path : path.child(Name.of("in" + i % 5));
            then(new UserStep.MakeDirectories(directory));
            save(directory.child(Name.of("f" + i)));
        }
    }

    private RelativePath path() {
        RelativePath path = RelativePath.ROOT;
        for (int depth = random.nextInt(2); depth >= 0; depth--) {
            path = path.child(Name.of(NAMES[random.nextInt(NAMES.length)]));
        }
        return path;
    }

    private static RelativePath beside(RelativePath path, String suffix) {
        return path.parent().child(Name.of(path.name() + suffix));
    }
}
