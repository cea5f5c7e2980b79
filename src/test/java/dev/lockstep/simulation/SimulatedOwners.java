package dev.lockstep.simulation;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.disk.owners.TestAccounts;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.stream.LongStream;

/// Tests owners. This class adds ownership changes to a script, and either switches the cluster to numeric owners
/// or lets the machines know different accounts. It checks the folders at the end of the run.
final class SimulatedOwners {
    /// The user and group IDs that programs set: root, an ID that has a name, and an ID that has no name.
    private static final int[] IDS = {0, 0, 1, 987_654};

    private static final int[] MODES = {02775, 01777, 03770, 0750, 06755};
    private static final int SUBSTITUTE = 65_527;
    private static final Duration RETRY = Duration.ofMillis(50);
    /// The time by which all steps of the script are postponed. This lets the cluster switch to numeric owners
    /// before any program starts.
    private static final long HEAD_START_NANOS = Duration.ofSeconds(3).toNanos();

    /// The time that a node needs to notice a new account and to correct its files.
    private static final long CORRECTION_NANOS = Duration.ofSeconds(20).toNanos();

    private static final List<String> ACCOUNTS = List.of("root", "daemon", "bin");

    private final Simulation simulation;
    private final Map<Integer, TestAccounts> accounts = new HashMap<>();

    SimulatedOwners(Simulation simulation) {
        this.simulation = simulation;
    }

    /// Returns the script with added programs that set owners and special mode bits. With an even seed, the
    /// cluster switches to numeric owners before the programs start. With an odd seed, it switches while they are
    /// running.
    static Script addedTo(Script script) {
        Random random = new Random(script.setting().seed() * 31 + 15);
        List<Script.Line> lines = withChanges(script, random);
        long atNanos = isAgreedFirst(script)
                ? 0
                : lines.get(random.nextInt(lines.size())).atNanos();
        lines.add(new Script.Line(atNanos, new Happening.OwnersByNumber()));
        return script.with(lines);
    }

    /// Returns the script with added programs that set owners and special mode bits, in a cluster that replicates
    /// names. Machines without programs lack the accounts at first. Half of them get the accounts at some moment.
    static Script withMissingAccounts(Script script) {
        Random random = new Random(script.setting().seed() * 31 + 17);
        List<Script.Line> lines = withChanges(script, random);
        long endNanos = lines.stream().mapToLong(Script.Line::atNanos).max().orElseThrow();
        for (int machine = 1; machine <= script.setting().machines(); machine++) {
            if (machine != LoneWriter.MACHINE) {
                boolean isKnown = random.nextBoolean();
                lines.add(new Script.Line(0, new Happening.KnowsAccounts(machine, false)));
                lines.add(
                        new Script.Line(1 + random.nextLong(endNanos), new Happening.KnowsAccounts(machine, isKnown)));
                lines.add(new Script.Line(endNanos + CORRECTION_NANOS, new Happening.KnowsAccounts(machine, isKnown)));
            }
        }
        return script.with(lines);
    }

    private static List<Script.Line> withChanges(Script script, Random random) {
        List<Script.Line> lines = new ArrayList<>();
        for (Script.Line line : script.lines()) {
            long atNanos = line.atNanos() + HEAD_START_NANOS;
            lines.add(new Script.Line(atNanos, line.happening()));
            if (line.happening() instanceof Happening.Acts acts) {
                long laterNanos = atNanos + (random.nextBoolean() ? 0 : random.nextLong(2_000_000_000L));
                pathOf(acts.step())
                        .filter(path -> !path.isRoot() && random.nextBoolean())
                        .map(path -> new Happening.Acts(acts.machine(), step(path, random), random.nextInt(20)))
                        .ifPresent(added -> lines.add(new Script.Line(laterNanos, added)));
            }
        }
        return lines;
    }

    MachineAccounts accounts(int machine) {
        return known(machine).forBoth();
    }

    private TestAccounts known(int machine) {
        return accounts.computeIfAbsent(
                machine, _ -> new TestAccounts().add("daemon", 1).add("bin", 2));
    }

    void know(int machine, boolean isKnown) {
        for (String name : ACCOUNTS.subList(1, ACCOUNTS.size())) {
            if (isKnown) {
                known(machine).add(name, ACCOUNTS.indexOf(name));
            } else {
                known(machine).remove(name);
            }
        }
    }

    private static boolean isAgreedFirst(Script script) {
        return script.setting().seed() % 2 == 0;
    }

    static Optional<RelativePath> pathOf(UserStep step) {
        return switch (step) {
            case UserStep.Open open ->
                Optional.of(
                        open.path().depth() > 1 && open.slot() % 2 == 0
                                ? open.path().parent()
                                : open.path());
            case UserStep.MakeDirectories(RelativePath path) -> Optional.of(path);
            case UserStep.MakeSymlink(RelativePath path, String _) -> Optional.of(path);
            case UserStep.Rename rename -> Optional.of(rename.to());
            default -> Optional.empty();
        };
    }

    private static UserStep step(RelativePath path, Random random) {
        return random.nextBoolean()
                ? new UserStep.ChangeOwner(path, IDS[random.nextInt(IDS.length)], IDS[random.nextInt(IDS.length)])
                : new UserStep.ChangeMode(path, MODES[random.nextInt(MODES.length)]);
    }

    /// Proposes a command that switches an option on, until it is committed.
    void agree(Command option) {
        boolean isAgreed = simulation.log().commits().stream()
                .anyMatch(commit ->
                        CommandCodec.decode(commit.command()).orElseThrow().equals(option));
        if (isAgreed) {
            return;
        }
        for (SimulatedMachine machine : simulation.machines()) {
            SimulatedProcess process = machine.process();
            if (process != null && machine.isRunning()) {
                var _ = process.consensus().propose(process.catalog().encode(option));
            }
        }
        simulation.time().at(simulation.time().nowNanos() + RETRY.toNanos(), () -> agree(option));
    }

    /// Checks the owners and mode bits in all folders. Call this after [Oracle] has checked that all trees are
    /// equal.
    void judge(Script script) {
        if (script.lines().stream().anyMatch(line -> line.happening() instanceof Happening.KnowsAccounts)) {
            judgeNames();
        }
        if (script.lines().stream().noneMatch(line -> line.happening() instanceof Happening.OwnersByNumber)) {
            return;
        }
        for (SimulatedMachine machine : simulation.machines()) {
            Catalog catalog = new Catalog(machine.catalogStore());
            if (!catalog.hasOwnerNumbers()) {
                simulation.violation("node " + machine.number() + " knows of no agreement on numbers");
            }
            Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> {
                Optional<Entry> entry = catalog.read(view -> view.find(path));
                if (entry.isPresent() && !isAsAgreed(inode, entry.get(), isAgreedFirst(script))) {
                    simulation.violation("node %d has at %s: %o %d:%d, wanted: %s"
                            .formatted(
                                    machine.number(),
                                    path,
                                    inode.mode,
                                    inode.owner,
                                    inode.group,
                                    entry.get().attributes()));
                }
            });
        }
        if (script.isOfOneWriter()) {
            requireNoOtherProposer();
        }
    }

    /// Checks that every copy has the owner, group and special mode bits of the only writer's original, or the
    /// substitute for an account that its machine lacks.
    private void judgeNames() {
        SimulatedMachine writer = simulation.machine(LoneWriter.MACHINE);
        for (SimulatedMachine machine : simulation.machines()) {
            boolean isKnown = known(machine.number()).ids().containsKey("daemon");
            IntUnaryOperator here = id -> id == 1 && !isKnown ? SUBSTITUTE : id;
            Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, copy) -> {
                Inode original = writer.disk().findOrNull(writer.folder(), path);
                if (original != null
                        && (copy.owner != here.applyAsInt(original.owner)
                                || copy.group != here.applyAsInt(original.group)
                                || copy.stamp().directoryBits()
                                        != original.stamp().directoryBits())) {
                    simulation.violation("node %d has at %s: %o %d:%d, and the original is %o %d:%d"
                            .formatted(
                                    machine.number(),
                                    path,
                                    copy.mode,
                                    copy.owner,
                                    copy.group,
                                    original.mode,
                                    original.owner,
                                    original.group));
                }
            });
        }
        requireNoOtherProposer();
    }

    /// Returns whether the inode has the owner, group and special mode bits of its catalog entry. The entry of a
    /// directory is always allowed to have no owner, because the catalog itself creates such entries.
    ///
    /// @param isExact whether the cluster switched to numeric owners before any entry was created
    private static boolean isAsAgreed(Inode inode, Entry entry, boolean isExact) {
        Attributes agreed = entry.attributes();
        int bits = inode.stamp().directoryBits();
        boolean mayBeOpen = !isExact || entry.content().isDirectory();
        return (isExact ? bits : bits & agreed.directoryBits()) == agreed.directoryBits()
                && isAsAgreed(inode.owner, agreed.owner(), isExact, mayBeOpen)
                && isAsAgreed(inode.group, agreed.group().split(",", -1)[0], isExact, mayBeOpen);
    }

    private static boolean isAsAgreed(int id, String agreed, boolean isExact, boolean mayBeOpen) {
        return agreed.isEmpty() ? mayBeOpen : agreed.equals("+" + id) || (!isExact && !agreed.startsWith("+"));
    }

    /// Checks that only the node on the writing machine has proposed changes. The other nodes must not mistake
    /// their own `chown` calls, or the switch to numeric owners, for a local edit.
    void requireNoOtherProposer() {
        LongStream.rangeClosed(1, simulation.log().size())
                .mapToObj(simulation::proposal)
                .flatMap(Optional::stream)
                .filter(proposal ->
                        simulation.machineOf(proposal.operation().node()).number() != LoneWriter.MACHINE)
                .forEach(proposal -> simulation.violation("a node without programs has proposed " + proposal));
    }
}
