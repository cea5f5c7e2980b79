package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Adds what Samba does to a script: it sets extended attributes, and moves deleted files into a recycle bin.
final class SimulatedOffices {
    static final Command AGREEMENT = new Command.ReplicateAttributes(AttributeSelection.USER_AND_NTACL);

    private static final List<String> NAMES = List.of("user.DOSATTRIB", "user.DosStream.tags", "security.NTACL");
    private static final RelativePath BIN = RelativePath.of(".recycle");

    private SimulatedOffices() {}

    /// With an even seed, the cluster replicates the attributes from the start. With an odd seed, it begins to
    /// replicate them while the programs are running.
    static Script addedTo(Script script) {
        Random random = new Random(script.setting().seed() * 31 + 16);
        List<Script.Line> lines = new ArrayList<>();
        for (Script.Line line : script.lines()) {
            lines.add(line);
            if (line.happening() instanceof Happening.Acts acts) {
                long laterNanos = line.atNanos() + (random.nextBoolean() ? 0 : random.nextLong(2_000_000_000L));
                // Another machine acts on the same path, so that the two changes race.
                int machine = script.isOfOneWriter() ? acts.machine() : other(script, acts.machine(), random);
                SimulatedOwners.pathOf(acts.step()).filter(path -> !path.isRoot() && random.nextBoolean()).stream()
                        .flatMap(path -> steps(path, random, !script.isOfOneWriter()).stream())
                        .forEach(step -> lines.add(new Script.Line(laterNanos, new Happening.Acts(machine, step, 0))));
            }
        }
        long atNanos = script.setting().seed() % 2 == 0
                ? 0
                : lines.get(random.nextInt(lines.size())).atNanos();
        lines.add(new Script.Line(atNanos, new Happening.ReplicatesAttributes()));
        return script.with(lines);
    }

    private static int other(Script script, int machine, Random random) {
        return script.lines().get(random.nextInt(script.lines().size())).happening() instanceof Happening.Acts acts
                ? acts.machine()
                : machine;
    }

    private static List<UserStep> steps(RelativePath path, Random random, boolean mayDiscard) {
        if (mayDiscard && random.nextInt(3) == 0) {
            RelativePath to = random.nextBoolean()
                    ? BIN.child(path.name())
                    : path.parent().child(Name.of(random.nextInt(100) + ".tmp"));
            return List.of(new UserStep.MakeDirectories(BIN), new UserStep.Rename(path, to, RenameMode.NO_REPLACE));
        }
        String value = random.nextInt(4) == 0 ? "" : "value " + random.nextInt(3);
        return List.of(new UserStep.SetAttribute(path, NAMES.get(random.nextInt(NAMES.size())), value));
    }

    /// Checks that every entry has the attributes of the catalog on every machine. Call this after [Oracle] has
    /// checked that all trees are equal.
    static void judge(Simulation simulation, Script script) {
        if (script.lines().stream().noneMatch(line -> line.happening() instanceof Happening.ReplicatesAttributes)) {
            return;
        }
        for (SimulatedMachine machine : simulation.machines()) {
            Catalog catalog = new Catalog(machine.catalogStore());
            Oracle.eachFile(
                    machine.folder(),
                    RelativePath.ROOT,
                    (path, inode) -> catalog.read(view -> view.find(path))
                            .map(entry -> entry.attributes().extended().toMap())
                            .filter(agreed -> !agreed.equals(inode.extended.values()))
                            .ifPresent(agreed ->
                                    simulation.violation("node %d has at %s the extended attributes %s, wanted: %s"
                                            .formatted(machine.number(), path, inode.extended.values(), agreed))));
        }
        if (script.isOfOneWriter()) {
            new SimulatedOwners(simulation).requireNoOtherProposer();
        }
    }
}
