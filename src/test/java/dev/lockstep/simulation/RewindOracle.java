package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.index.MemoryIndexStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Checks that a folder can be rewound after all its files were deleted or overwritten. The folder is several
/// times larger than the configured limits of the history. Before the rewind, a program keeps saving another
/// file, and the nodes prune their histories and restart. Not thread-safe.
final class RewindOracle {
    static final HistoryLimits LIMITS = new HistoryLimits(1_000, 100, 4);
    static final Retention RETENTION = new Retention(Duration.ofHours(1), 3 * 4096, 3, true, true);

    private static final long MILLI = 1_000_000;
    private static final RelativePath DATA = RelativePath.of("data");

    private final Simulation simulation;
    private final Map<RelativePath, Digest> files = new TreeMap<>();
    private long moment;

    RewindOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    static Script script(long seed) {
        SplittableRandom random = new SplittableRandom(seed * 31 + 91);
        List<Script.Line> lines = new ArrayList<>();
        int count = random.nextInt(10, 16);
        int culprit = 1 + random.nextInt(3);
        boolean overwrites = random.nextBoolean();
        lines.add(new Script.Line(700 * MILLI, new Script.Happening.Acts(1, new UserStep.MakeDirectories(DATA), 0)));
        for (int i = 0; i < count; i++) {
            RelativePath file = DATA.child(Name.of("f" + i));
            save(lines, 800, 1, file, random.nextBoolean() ? 1 : 5_000);
            if (overwrites) {
                save(lines, 13_000, culprit, file, 1);
            }
        }
        lines.add(new Script.Line(12_000 * MILLI, new Script.Happening.MarksMoment(1)));
        if (!overwrites) {
            lines.add(new Script.Line(
                    13_000 * MILLI, new Script.Happening.Acts(culprit, new UserStep.RemoveTree(DATA), 0)));
        }
        for (int i = 0; i < 15 * count; i++) {
            save(lines, 20_000 + 300L * i, 2, RelativePath.of("busy"), 1);
        }
        for (int machine = 1; machine <= 3; machine++) {
            long atMillis = random.nextLong(12_000, 200_000);
            lines.add(new Script.Line(atMillis * MILLI, new Script.Happening.Killed(machine, random.nextInt(20))));
            lines.add(new Script.Line(
                    (atMillis + random.nextLong(1, 9_000)) * MILLI, new Script.Happening.Started(machine)));
        }
        lines.add(new Script.Line(210_000 * MILLI, new Script.Happening.Healed()));
        return new Script(
                new Setting(seed, 3, 1, true, random.nextBoolean() ? 16 : Long.MAX_VALUE, 2 * MILLI, true), lines);
    }

    private static void save(List<Script.Line> lines, long atMillis, int machine, RelativePath path, int copies) {
        int token = lines.size();
        Stream.of(
                        new UserStep.Open(token, path, UserStep.Opening.TRUNCATE),
                        new UserStep.Write(token, token, copies),
                        new UserStep.Close(token))
                .forEach(step ->
                        lines.add(new Script.Line(atMillis * MILLI, new Script.Happening.Acts(machine, step, 0))));
    }

    void mark(SimulatedMachine machine) {
        moment = simulation.log().size();
        Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> {
            if (inode.kind == Kind.FILE) {
                files.put(path, simulation.ledger().digests().of(inode));
            }
        });
    }

    void judge() {
        for (SimulatedMachine machine : simulation.machines()) {
            boolean _ = new Catalog(machine.catalogStore()).read(view -> {
                Catalog.View then =
                        view.before(moment, null, MemoryIndexStore.scope()).view();
                files.forEach((path, content) -> {
                    boolean isKnown = view.oldestMoment() <= moment
                            && then.find(path).map(Entry::content).orElse(null) instanceof Content.File file
                            && file.digest().equals(content);
                    if (!isKnown) {
                        simulation.violation("node " + machine.number() + " cannot rewind " + path);
                    }
                });
                return true;
            });
        }
        files.forEach((path, content) -> {
            RelativePath kept = ContentStore.HISTORY.child(Name.of(content.toString()));
            long holders = simulation.machines().stream()
                    .filter(machine -> machine.disk().findOrNull(machine.state(), kept) != null)
                    .count();
            if (holders < 2) {
                simulation.violation("the last version of " + path + " is on " + holders + " servers");
            }
        });
    }
}
