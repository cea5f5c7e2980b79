package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.UserStep.Opening;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Adds typical applications to a script. These programs read and rewrite files, append, export, rotate logs,
/// write slowly, and create generated files such as `x.pyc`. The programs have their own random generator, but
/// share some file names with the rest of the script.
final class EverydayPrograms {
    private static final String[] NAMES = {"a", "a", "b", "a/a", "x.pyc", "Thumbs.db", ".a.swp"};
    private static final long MILLI = 1_000_000;
    private static final int LARGE_COPIES = 4500;

    /// The first number that this class uses to identify writes (tokens) and open files (slots). All other
    /// programs use lower numbers.
    private static final int FIRST_TOKEN = 9_000_000;

    private final Random random;
    private final Setting setting;
    private final List<Script.Line> lines;
    private int lastToken = FIRST_TOKEN;
    private int machine;
    private long atNanos;

    private EverydayPrograms(Script script) {
        this.setting = script.setting();
        this.random = new Random(setting.seed() * 0x9E3779B97F4A7C15L + 4);
        this.lines = new ArrayList<>(script.lines());
    }

    static Script addedTo(Script script) {
        EverydayPrograms programs = new EverydayPrograms(script);
        long endNanos = 1_000 * MILLI
                + (script.lines().isEmpty() ? 0 : script.lines().getLast().atNanos());
        for (int bursts = 1 + programs.random.nextInt(3); bursts > 0; bursts--) {
            programs.burst(programs.random.nextLong(endNanos));
        }
        return script.with(programs.lines);
    }

    /// Adds several programs on random machines that use the same path at about the same time.
    private void burst(long beginNanos) {
        RelativePath path = RelativePath.of(NAMES[random.nextInt(NAMES.length)]);
        long nowNanos = beginNanos;
        for (int programs = 2 + random.nextInt(6); programs > 0; programs--) {
            machine = 1 + random.nextInt(setting.machines());
            atNanos = nowNanos;
            program(path);
            nowNanos += pause(600);
        }
    }

    private void program(RelativePath path) {
        switch (random.nextInt(10)) {
            case 0, 1, 2, 3 -> write(path, Opening.APPEND, 1, 0);
            case 4, 5 -> readAndRewrite(path);
            case 6 -> then(new UserStep.Export(path, ++lastToken, copies()));
            case 7 -> rotate(path);
            default -> write(path, Opening.TRUNCATE, 1 + random.nextInt(3), 1_000);
        }
    }

    private void write(RelativePath path, Opening opening, int writes, int pauseMillisMax) {
        int slot = ++lastToken;
        then(new UserStep.Open(slot, path, opening));
        for (int i = 0; i < writes; i++) {
            then(new UserStep.Write(slot, ++lastToken, copies()));
            atNanos += pause(pauseMillisMax);
        }
        then(new UserStep.Close(slot));
    }

    private void readAndRewrite(RelativePath path) {
        int slot = ++lastToken;
        then(new UserStep.Open(slot, path, Opening.EXISTING));
        then(new UserStep.Read(slot));
        atNanos += pause(2_000);
        then(new UserStep.WriteBack(slot, ++lastToken));
        then(new UserStep.Close(slot));
    }

    private void rotate(RelativePath path) {
        RelativePath first = RelativePath.of(path + ".1");
        then(new UserStep.Rename(first, RelativePath.of(path + ".2"), RenameMode.REPLACE));
        then(new UserStep.Rename(path, first, RenameMode.REPLACE));
        write(path, Opening.APPEND, 1, 1_000);
    }

    private int copies() {
        return random.nextInt(8) == 0 ? LARGE_COPIES : 1;
    }

    private long pause(int millisMax) {
        return random.nextInt(4) == 0 ? 0 : random.nextLong(1 + millisMax * MILLI);
    }

    private void then(UserStep step) {
        int afterOperations = random.nextBoolean() ? 0 : random.nextInt(1 + random.nextInt(40));
        lines.add(new Script.Line(atNanos, new Script.Happening.Acts(machine, step, afterOperations)));
    }
}
