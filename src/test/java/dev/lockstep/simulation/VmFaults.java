package dev.lockstep.simulation;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Adds faults that are typical of virtual machines to a script: restored disks, wrong clocks and write errors.
/// These faults have their own random generator, so adding them does not change the rest of the script.
final class VmFaults {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long HOURS = Duration.ofHours(2).toNanos();
    /// The time in nanoseconds that a cluster needs to commit all changes and write them to all folders.
    private static final long SETTLING = 9 * SECOND;

    private final SplittableRandom random;
    private final Script script;
    private final List<Script.Line> lines;
    private final long endNanos;

    private VmFaults(Script script, int salt) {
        this.random = new SplittableRandom(script.setting().seed() * 31 + salt);
        this.script = script;
        this.lines = new ArrayList<>(script.lines());
        this.endNanos = (lines.isEmpty() ? 0 : lines.getLast().atNanos()) + SECOND;
    }

    /// Restores one machine from an image while programs are writing on all machines. Only one machine is
    /// restored, because Raft is safe only if a majority of the voters keeps its data.
    static Script withRestore(Script script) {
        VmFaults mishaps = new VmFaults(script, 80);
        int machine = mishaps.machine();
        long takenNanos = mishaps.moment();
        mishaps.add(takenNanos, new Happening.TakesImage(machine));
        mishaps.restore(machine, takenNanos + 1 + mishaps.moment());
        return mishaps.done();
    }

    /// Adds clock jumps of up to two hours.
    static Script withWrongClocks(Script script) {
        VmFaults mishaps = new VmFaults(script, 81);
        for (int left = 1 + mishaps.random.nextInt(3); left > 0; left--) {
            mishaps.stepClock(mishaps.machine(), mishaps.moment());
        }
        return mishaps.done();
    }

    /// Adds periods in which a node cannot write large files, or cannot write any file.
    static Script withWriteErrors(Script script) {
        VmFaults mishaps = new VmFaults(script, 82);
        for (int left = 1 + mishaps.random.nextInt(2); left > 0; left--) {
            int machine = mishaps.machine();
            long atNanos = mishaps.moment();
            mishaps.add(
                    atNanos,
                    new Happening.WritesFail(machine, mishaps.random.nextBoolean() ? 0 : Limits.INLINE_BYTES_MAX));
            mishaps.add(
                    atNanos + mishaps.random.nextLong(10 * SECOND), new Happening.WritesFail(machine, Long.MAX_VALUE));
        }
        return mishaps.done();
    }

    /// Returns a script that restores a machine from an image after all programs have ended. The restore must not
    /// change any folder.
    static Script restoreChangesNothing(long seed) {
        VmFaults mishaps = new VmFaults(calm(seed, acts -> acts), 83);
        int machine = mishaps.idleMachine();
        mishaps.add(mishaps.moment(), new Happening.TakesImage(machine));
        mishaps.add(mishaps.endNanos + SETTLING, new Happening.IsFinal(machine));
        mishaps.restore(machine, mishaps.endNanos + SETTLING + 1);
        return mishaps.done();
    }

    /// Returns a script in which a machine joins with an old folder, some of whose files have been deleted, edited
    /// or moved since. The join must not change any folder.
    static Script rejoinChangesNothing(long seed) {
        VmFaults faults = new VmFaults(calm(seed, acts -> acts), 86);
        int machine = faults.idleMachine();
        long changedNanos = faults.endNanos + SETTLING;
        faults.add(faults.random.nextBoolean() ? changedNanos - 1 : faults.moment(), new Happening.TakesImage(machine));
        faults.changeSomeFiles(changedNanos, machine == 1 ? 2 : 1);
        faults.add(changedNanos + SETTLING, new Happening.IsFinal(machine));
        faults.add(changedNanos + SETTLING + 1, new Happening.Reinstalled(machine, seed % 2 == 0));
        faults.add(changedNanos + SETTLING + SECOND, new Happening.Started(machine));
        return faults.done();
    }

    /// Returns a script that restores a folder from an image that is older than the journal. The folder has no
    /// directories, because they have no history. The restore must not change any folder.
    static Script restoreBeyondJournalChangesNothing(long seed) {
        VmFaults faults = new VmFaults(calm(seed, acts -> acts).with(List.of()), 87);
        for (int file = 2 + faults.random.nextInt(8); file > 0; file--) {
            faults.unpack(SECOND, 2, "f" + file, file);
        }
        faults.add(SETTLING, new Happening.TakesImage(1));
        faults.changeSomeFiles(SETTLING + 1, 2);
        faults.add(3 * SETTLING, new Happening.IsFinal(1));
        faults.add(
                3 * SETTLING + 1,
                seed % 2 == 0 ? new Happening.RestoresBackup(1) : new Happening.RestoresImage(1, true));
        faults.add(3 * SETTLING + 2, new Happening.LosesJournal(1));
        faults.add(3 * SETTLING + SECOND, new Happening.Started(1));
        return faults.done();
    }

    /// Chooses a machine and removes its programs, because its image could otherwise contain uncommitted changes.
    private int idleMachine() {
        int machine = machine();
        lines.removeIf(line -> line.happening() instanceof Happening.Acts acts && acts.machine() == machine);
        return machine;
    }

    /// Deletes, overwrites or moves some of the paths that the script's programs have written.
    private void changeSomeFiles(long atNanos, int machine) {
        List<RelativePath> paths = lines.stream()
                .flatMap(line -> line.happening() instanceof Happening.Acts(int _, UserStep.Open open, int _)
                        ? Stream.of(open.path())
                        : Stream.empty())
                .distinct()
                .toList();
        int token = 1 << 20;
        for (RelativePath path : paths) {
            RelativePath top = RelativePath.ROOT.child(path.names().getFirst());
            token++;
            switch (random.nextInt(8)) {
                case 0, 1 -> act(atNanos, machine, new UserStep.Remove(path));
                case 2, 3 -> unpack(atNanos, machine, path.toString(), token);
                case 4 -> act(atNanos, machine, new UserStep.RemoveTree(top));
                case 5 ->
                    act(
                            atNanos,
                            machine,
                            new UserStep.Rename(top, RelativePath.of("m" + token), RenameMode.NO_REPLACE));
                default -> {}
            }
        }
    }

    /// Returns a script in which programs continue to write on a disconnected machine. That machine loses power
    /// some seconds after the programs have ended.
    static Script workOutlastsPowerLoss(long seed) {
        VmFaults mishaps =
                new VmFaults(calm(seed, acts -> new Happening.Acts(1, acts.step(), acts.afterOperations())), 84);
        long lossNanos = mishaps.endNanos + mishaps.random.nextLong(SETTLING, 8 * SETTLING);
        mishaps.add(SECOND + mishaps.moment() / 2, new Happening.CutOff(1));
        // Only runs with an even seed get a wrong clock. With an odd seed, the node may pause its scan before
        // it has read every change. The node then needs a correct clock to determine when the unread changes
        // were made.
        if (seed % 2 == 0) {
            mishaps.stepClock(1, mishaps.random.nextLong(lossNanos));
        }
        mishaps.add(lossNanos, new Happening.IsFinal(1));
        mishaps.add(lossNanos, new Happening.PowerLost(1, 0));
        return mishaps.done();
    }

    /// Returns a script whose changes resemble the damage of a power loss on machine 1. That machine receives files
    /// with equal mtimes just before the loss, or has an uncommitted copy of a file. After the reboot, an open file
    /// prolongs the repair, and a program creates and deletes another file meanwhile.
    static Script workAroundPowerLoss(long seed) {
        VmFaults faults = new VmFaults(calm(seed, acts -> acts).with(List.of()), 85);
        long lossNanos = 3 * SECOND;
        for (int file = 2 + faults.random.nextInt(6); file > 0; file--) {
            faults.unpack(SECOND, 2, "f" + file, file);
        }
        if (faults.random.nextBoolean()) {

            faults.add(lossNanos, new Happening.CutOff(1));
            faults.unpack(lossNanos, 1, "copy", 1);
            faults.act(
                    lossNanos + SECOND,
                    2,
                    new UserStep.Rename(RelativePath.of("f1"), RelativePath.of("moved"), RenameMode.NO_REPLACE));
            faults.act(
                    lossNanos + 3 * SECOND,
                    2,
                    new UserStep.Rename(RelativePath.of("moved"), RelativePath.of("f1"), RenameMode.NO_REPLACE));
            lossNanos += SETTLING;
            faults.add(lossNanos, new Happening.IsFinal(1));
            faults.add(lossNanos, new Happening.PowerLost(1, 0));
            return faults.done();
        }
        for (int token = 10; token < 16; token++) {
            faults.unpack(SECOND + token * SECOND / 10, 2, "f" + faults.random.nextInt(12), token);
        }
        faults.add(lossNanos, new Happening.IsFinal(2));
        faults.add(lossNanos, new Happening.PowerLost(1, 0));
        faults.add(lossNanos + SECOND, new Happening.Started(1));
        faults.act(lossNanos + SECOND, 1, new UserStep.Open(99, RelativePath.of("upload"), UserStep.Opening.EXCLUSIVE));
        faults.unpack(lossNanos + 3 * SECOND, 1, "brief", 98);
        faults.act(
                lossNanos + 3 * SECOND + faults.random.nextLong(SETTLING / 2),
                1,
                new UserStep.Remove(RelativePath.of("brief")));
        faults.act(lossNanos + SETTLING, 1, new UserStep.Remove(RelativePath.of("upload")));
        return faults.done();
    }

    /// Writes a file and gives it a fixed mtime, as `tar` or `cp -p` does.
    private void unpack(long atNanos, int machine, String name, int token) {
        act(atNanos, machine, new UserStep.Open(token, RelativePath.of(name), UserStep.Opening.TRUNCATE));
        act(atNanos, machine, new UserStep.Write(token, token, 1));
        act(atNanos, machine, new UserStep.Touch(RelativePath.of(name), HOURS));
        act(atNanos, machine, new UserStep.Close(token));
    }

    private void act(long atNanos, int machine, UserStep step) {
        add(atNanos, new Happening.Acts(machine, step, 0));
    }

    /// Returns the script of a seed with only its programs and without any faults.
    private static Script calm(long seed, UnaryOperator<Happening.Acts> change) {
        Script script = ScriptWriter.write(
                seed, Soak.OPTIONS.withPowerLosses(false).withRules(false).withHardLinks(false));
        return script.with(script.lines().stream()
                .filter(line ->
                        line.happening() instanceof Happening.Acts acts && !(acts.step() instanceof UserStep.Sneak))
                .map(line -> new Script.Line(line.atNanos(), change.apply((Happening.Acts) line.happening())))
                .toList());
    }

    private void restore(int machine, long atNanos) {
        boolean isFolderOnly = random.nextBoolean();
        boolean isCopied = isFolderOnly && script.setting().seed() % 4 >= 2;
        add(
                atNanos,
                isCopied ? new Happening.RestoresBackup(machine) : new Happening.RestoresImage(machine, isFolderOnly));
        if (random.nextBoolean()) {
            stepClock(machine, atNanos);
        }
        add(atNanos + 1 + random.nextLong(3 * SECOND), new Happening.Started(machine));
    }

    private void stepClock(int machine, long atNanos) {
        add(atNanos, new Happening.ClockSteps(machine, random.nextLong(-HOURS, HOURS)));
    }

    private int machine() {
        return 1
                + random.nextInt(
                        script.setting().hasWitness() ? 2 : script.setting().machines());
    }

    private long moment() {
        return random.nextLong(endNanos);
    }

    private void add(long atNanos, Happening happening) {
        lines.add(new Script.Line(atNanos, happening));
    }

    private Script done() {
        return script.with(lines);
    }
}
