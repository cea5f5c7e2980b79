package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/// Simulates one run of `lockstep sync --from-all`, and checks the local folder when the command has finished.
/// Not thread-safe.
final class SyncFromAllRun {
    private final Simulation simulation;
    private final SimulatedProcess process;
    private final SimulatedMachine machine;
    private final List<SimulatedMachine> answering;
    private final RelativePath top;
    private final long userSteps;

    /// @param choice a random number that selects the path to sync from the paths that exist on the reachable
    ///     machines
    SyncFromAllRun(Simulation simulation, SimulatedProcess process, int choice) {
        this.simulation = simulation;
        this.process = process;
        this.machine = process.machine();
        this.answering = simulation.machines().stream()
                .filter(one -> one.process() != null && !one.isWitness())
                .filter(one -> one == machine || simulation.log().isTogether(machine.member(), one.member()))
                .toList();
        List<RelativePath> paths = new ArrayList<>(List.of(RelativePath.ROOT));
        answering.forEach(one -> Oracle.eachFile(one.folder(), RelativePath.ROOT, (path, _) -> {
            paths.add(path);
            paths.add(path.parent());
        }));
        this.top = paths.get(choice % paths.size());
        this.userSteps = machine.user().steps();
    }

    /// Returns a copy of the script in which one random machine runs no programs. Instead, that machine runs
    /// `sync --from-all` after each step of a program on another machine.
    static Script onIdleMachine(Script script) {
        SplittableRandom random = new SplittableRandom(script.setting().seed());
        int idle = 1 + random.nextInt(script.setting().machines());
        List<Script.Line> lines = new ArrayList<>();
        for (Script.Line line : script.lines()) {
            if (!(line.happening() instanceof Happening.Acts acts)) {
                lines.add(line);
            } else if (acts.machine() != idle) {
                lines.add(line);
                lines.add(new Script.Line(line.atNanos() + 1, new Happening.Gathers(idle, random.nextInt(1 << 20))));
            }
        }
        return script.with(lines);
    }

    /// @param commit a function that runs `sync` for a path on one node, and then checks that the files saved on
    ///     that node are committed
    void run(BiFunction<SimulatedProcess, RelativePath, CompletableFuture<Void>> commit) {
        simulation.tell(machine, "gathers", top);
        var _ = CompletableFuture.allOf(answering.stream()
                        .map(one -> commit.apply(Objects.requireNonNull(one.process()), top))
                        .toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> process.run(() -> {
                    var _ = process.replica().barrier(top, false).thenAccept(skipped -> {
                        if (skipped.count() == 0) {
                            process.run(this::place);
                        }
                    });
                }));
    }

    private void place() {
        var _ = process.consensus()
                .readIndex()
                .thenAccept(logIndex -> process.run(() -> {
                    var _ = process.replica().arrived(top, logIndex).thenRun(() -> process.run(() -> judge(logIndex)));
                }));
    }

    /// Checks that the folder has every file that existed at `logIndex`, except for files that a later commit has
    /// changed. If there is no later commit, the folder must have no extra file below the synced path. The check
    /// is skipped if a local program may have changed the folder in the meantime.
    private void judge(long logIndex) {
        if (machine.user().steps() != userSteps) {
            return;
        }
        simulation.tell(machine, "has gathered", top);
        boolean _ = process.catalog().walk(view -> {
            view.forEachEntry(entry -> requireHere(view, entry, logIndex));
            if (view.appliedIndex() <= logIndex) {
                Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> {
                    if (path.startsWith(top) && isLeftOver(view, path, inode)) {
                        simulation.violation("gathered " + top + ", but " + path + " is still there");
                    }
                });
            }
            return true;
        });
    }

    private static boolean isLeftOver(Catalog.View view, RelativePath path, Inode inode) {
        return inode.kind == Kind.FILE
                && inode.writers == 0
                && !FolderRoot.RESERVED.contains(path.name())
                && view.find(path).isEmpty();
    }

    private void requireHere(Catalog.View view, Entry entry, long logIndex) {
        RelativePath path = Objects.requireNonNull(view.path(entry.id()));
        if (entry.content() instanceof Content.File file
                && path.startsWith(top)
                && view.along(path).stream().allMatch(one -> one.changed().logIndex() <= logIndex)) {
            Inode here = machine.disk().findOrNull(machine.folder(), path);
            if (here == null || !simulation.ledger().digests().of(here).equals(file.digest())) {
                simulation.violation("gathered " + top + " up to " + logIndex + ", but " + path + " is not here");
            }
        }
    }
}
