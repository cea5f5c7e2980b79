package dev.lockstep.simulation;

import dev.lockstep.folder.RenameMode;
import dev.lockstep.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Scripts in which servers are removed while others have been away, are cut off, or have full disks. Programs write
/// on the first machine until it is to leave; the [Oracle] then asks for all their versions without its disk.
final class MemberRoutine {
    private static final long MILLI = 1_000_000;

    private final SplittableRandom random;
    private final List<Script.Line> lines = new ArrayList<>();
    private final int machines;
    private long nowNanos = 700 * MILLI;
    private int lastToken;

    private MemberRoutine(long seed) {
        this.random = new SplittableRandom(seed * 31 + 70);
        this.machines = 3 + random.nextInt(3);
    }

    static Script script(long seed) {
        MemberRoutine routine = new MemberRoutine(seed);
        routine.write();
        long snapshotEvery = routine.random.nextBoolean() ? 4 : Long.MAX_VALUE;
        return new Script(new Setting(seed, routine.machines, 1, true, snapshotEvery, 2 * MILLI, true), routine.lines);
    }

    /// While the last machine is in trouble, contents get the fewest holders that they may. Then all others leave.
    private void write() {
        then(
                switch (random.nextInt(3)) {
                    case 0 -> new Happening.Killed(machines, 0);
                    case 1 -> new Happening.CutOff(machines);
                    default -> new Happening.DiskFills(machines, 0);
                });
        saves(1);
        pause(6_000, 9_000);
        then(new Happening.Healed());
        if (random.nextInt(4) > 0) {
            then(new Happening.Started(machines));
        }
        for (int leaving = 1; leaving < machines; leaving++) {
            pause(0, random.nextBoolean() ? 400 : 3_000);
            then(new Happening.Removes(leaving + random.nextInt(machines - leaving + 1), leaving));
            pause(500, 3_000);
        }
        pause(22_000, 23_000);
    }

    private void saves(int machine) {
        for (int left = 2 + random.nextInt(6); left > 0; left--) {
            RelativePath path = RelativePath.of("f" + random.nextInt(3));
            RelativePath next = RelativePath.of("next");
            then(new Happening.Acts(machine, new UserStep.Open(++lastToken, next, Opening.TRUNCATE), 0));
            then(new Happening.Acts(
                    machine, new UserStep.Write(lastToken, lastToken, random.nextBoolean() ? 1 : 5_000), 0));
            then(new Happening.Acts(machine, new UserStep.Close(lastToken), 0));
            then(new Happening.Acts(machine, new UserStep.Rename(next, path, RenameMode.REPLACE), 0));
            then(new Happening.Syncs(machine));
            pause(200, 900);
        }
    }

    private void then(Happening happening) {
        lines.add(new Script.Line(nowNanos, happening));
    }

    private void pause(int millisMin, int millisMax) {
        nowNanos += random.nextLong(millisMin * MILLI, millisMax * MILLI);
    }
}
