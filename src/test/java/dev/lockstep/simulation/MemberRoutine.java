package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.members.JoinTerms.Duty;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Generates scripts with membership changes. First, programs write files on machine 1 while another server is
/// down, is disconnected, or has a full disk. Then servers, witnesses and readers join, and members are removed
/// or die.
final class MemberRoutine {
    private static final long MILLI = 1_000_000;
    private static final int FILES = 3;
    /// A file with this many tokens is too large for the log, so it is sent to the other servers before its commit.
    private static final int LARGE = 5_000;

    private final SplittableRandom random;
    private final List<Script.Line> lines = new ArrayList<>();
    private final boolean hasWitness;
    private final int machines;
    private long nowNanos = 700 * MILLI;
    private int lastToken;

    private MemberRoutine(long seed, boolean hasThreeServers) {
        this.random = new SplittableRandom(seed * 31 + 70);
        this.hasWitness = !hasThreeServers && random.nextInt(4) == 0;
        this.machines = hasWitness || hasThreeServers ? VoterSlots.VOTERS : 3 + random.nextInt(3);
    }

    static Script script(long seed) {
        MemberRoutine routine = new MemberRoutine(seed, false);
        routine.write();
        return routine.toScript(seed);
    }

    /// Returns a script for a cluster that was set up with `lockstep up`. Two non-voting members (readers) write
    /// files and wait to become voters. Meanwhile, the initial members renew their keys, are removed or die.
    static Script withVoterSlots(long seed) {
        MemberRoutine routine = new MemberRoutine(seed, true);
        routine.writeVoterChanges();
        return routine.toScript(seed);
    }

    /// Returns a script in which three new machines replace the three founders, as in an upgrade of a Kubernetes
    /// node pool. The new machines join after the files were written, so they lack the old versions.
    static Script replacingAll(long seed) {
        MemberRoutine routine = new MemberRoutine(seed, true);
        routine.writeReplacement();
        return routine.toScript(seed);
    }

    /// Returns a script in which all servers that have the files ask to leave, while the last server has no space.
    static Script withFullHeir(long seed) {
        MemberRoutine routine = new MemberRoutine(seed, true);
        routine.writeDepartures();
        return routine.toScript(seed);
    }

    /// Returns a script in which a server is killed while it sends a file, which is then replaced before its
    /// commit. Only the other servers keep the first content.
    static Script withAbandonedContents(long seed) {
        MemberRoutine routine = new MemberRoutine(seed, true);
        routine.writeInterruptedSaves();
        return routine.toScript(seed);
    }

    private void writeDepartures() {
        then(new Happening.DiskFills(machines, 0));
        saves(1);
        for (int leaving = 1; leaving < machines; leaving++) {
            pause(2_000, 9_000);
            then(new Happening.Removes(machines, leaving));
        }
        pause(22_000, 23_000);
        then(new Happening.Healed());
    }

    private void writeInterruptedSaves() {
        for (int left = 8; left > 0; left--) {
            int writer = 1 + random.nextInt(machines);
            save(writer, "f0", LARGE);
            pause(0, 20);
            then(new Happening.Killed(writer, 0));
            pause(1, 2);
            save(writer, "f0", LARGE);
            then(new Happening.Started(writer));
            pause(2_000, 3_000);
            then(new Happening.Syncs(writer));
        }
    }

    private void writeReplacement() {
        then(new Happening.Weather(random.nextBoolean()));
        saves(1);
        saves(2);
        for (int founder = 1; founder <= machines; founder++) {
            then(new Happening.Joins(Duty.WRITING_READER));
        }
        pause(3_000, 6_000);
        boolean isAtOnce = random.nextInt(3) == 0;
        for (int founder = 1; founder <= machines; founder++) {
            int heir = machines + founder;
            then(new Happening.TransfersVote(
                    machines + 1 + random.nextInt(machines), founder, heir, random.nextBoolean()));
            if (!isAtOnce) {
                disturbPromotion(heir);
                saves(heir);
            }
        }
        pause(100_000, 101_000);
        then(new Happening.Healed());
    }

    private Script toScript(long seed) {
        long snapshotEvery = random.nextBoolean() ? 4 : Long.MAX_VALUE;
        Setting setting = new Setting(seed, machines, 1, true, snapshotEvery, 2 * MILLI, true);
        return new Script(hasWitness ? setting.withWitness() : setting, lines);
    }

    private void writeVoterChanges() {
        then(new Happening.Weather(random.nextBoolean()));
        then(new Happening.Joins(Duty.WRITING_READER));
        then(new Happening.Joins(Duty.WRITING_READER));
        for (int founder = 1; founder <= machines; founder++) {
            int reader = machines + 1 + random.nextInt(2);
            saves(founder);
            saves(reader);
            pause(2_000, 6_000);
            int leaving = random.nextInt(4);
            then(
                    switch (leaving) {
                        case 0 -> new Happening.Dies(founder);
                        case 1 -> new Happening.Removes(reader, founder);
                        default -> new Happening.RenewsKey(founder, Duty.WRITING_READER);
                    });
            if (leaving > 1) {
                saves(founder);
            }
            disturbPromotion(reader);
        }
        pause(22_000, 23_000);
        then(new Happening.Healed());
    }

    private void disturbPromotion(int reader) {
        for (int left = random.nextInt(8); left > 0; left--) {
            pause(0, 700);
            then(
                    random.nextInt(4) == 0
                            ? new Happening.Killed(reader, 0)
                            : new Happening.LeaderChanges(1 + random.nextInt(machines + 2)));
        }
        then(new Happening.Started(reader));
    }

    /// Generates the script. One server has a fault while programs save files, so each file is stored on only the
    /// minimum number of servers.
    private void write() {
        int faulty = hasWitness ? 2 : machines;
        boolean isBounded = random.nextInt(6) == 0;
        if (isBounded) {
            then(new Happening.BoundsHistory(FILES));
        }
        then(
                switch (random.nextInt(3)) {
                    case 0 -> new Happening.Killed(faulty, 0);
                    case 1 -> new Happening.CutOff(faulty);
                    default -> new Happening.DiskFills(faulty, 0);
                });
        saves(1);
        pause(6_000, 9_000);
        then(new Happening.Healed());
        if (random.nextInt(4) > 0) {
            then(new Happening.Started(faulty));
        }
        changeMembers();
        // A run that limits the history needs a longer pause, because pruning runs only once a minute and
        // skips recent versions.
        pause(isBounded ? 150_000 : 22_000, isBounded ? 151_000 : 23_000);
        then(new Happening.Healed());
    }

    /// Removes the founding members one after the other, while new members may join. In some scripts all members
    /// ask to leave simultaneously instead, as they do when Ansible runs the command on every server.
    private void changeMembers() {
        if (random.nextInt(4) == 0) {
            pause(0, 3_000);
            for (int leaving = 1; leaving <= machines; leaving++) {
                then(new Happening.Removes(leaving, leaving));
                pause(0, 20);
            }
            return;
        }
        int last = machines;
        for (int leaving = 1; leaving <= machines && leaving < last; leaving++) {
            if (random.nextBoolean()) {
                then(new Happening.Joins(random.nextInt(4) == 0 ? Duty.READER : Duty.SERVER));
                last++;
            }
            pause(0, random.nextBoolean() ? 400 : 3_000);
            then(
                    random.nextInt(3) == 0
                            ? new Happening.Dies(leaving)
                            : new Happening.Removes(leaving + random.nextInt(last - leaving + 1), leaving));
            pause(500, 3_000);
        }
        if (!hasWitness && random.nextInt(4) == 0) {
            then(new Happening.Joins(Duty.WITNESS));
        }
    }

    private void saves(int machine) {
        for (int left = 2 + random.nextInt(6); left > 0; left--) {
            save(machine, "f" + random.nextInt(FILES), random.nextBoolean() ? 1 : LARGE);
            then(new Happening.Syncs(machine));
            pause(200, 900);
        }
    }

    private void save(int machine, String name, int tokens) {
        RelativePath next = RelativePath.of("next");
        then(new Happening.Acts(machine, new UserStep.Open(++lastToken, next, Opening.TRUNCATE), 0));
        then(new Happening.Acts(machine, new UserStep.Write(lastToken, lastToken, tokens), 0));
        then(new Happening.Acts(machine, new UserStep.Close(lastToken), 0));
        then(new Happening.Acts(machine, new UserStep.Rename(next, RelativePath.of(name), RenameMode.REPLACE), 0));
    }

    private void then(Happening happening) {
        lines.add(new Script.Line(nowNanos, happening));
    }

    private void pause(int millisMin, int millisMax) {
        nowNanos += random.nextLong(millisMin * MILLI, millisMax * MILLI);
    }
}
