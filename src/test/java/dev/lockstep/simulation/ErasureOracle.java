package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.history.erase.Eraser;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Simulates `lockstep erase`, and checks the result. An erasure must remove the old versions of the given path,
/// including every copy of their bytes. It must not remove any other version. Not thread-safe.
final class ErasureOracle {
    private static final long SECOND = 1_000_000_000;

    private final Simulation simulation;

    /// For each entry, all paths that the entry has ever had.
    private final Map<EntryId, Set<RelativePath>> paths = new HashMap<>();

    private final Map<EntryId, Set<CatalogName>> names = new HashMap<>();
    private final Set<Digest> erased = new TreeSet<>();
    private final List<ErasureTarget> targets = new ArrayList<>();

    /// The history records as of the last commit.
    private Map<Version, HistoryRecord> records = Map.of();

    private Optional<ErasureTarget> running = Optional.empty();

    private record Version(EntryId entry, Revision revision) {}

    ErasureOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    /// Returns the script with erasures added at random times. Shortly after each erasure is requested, a node is
    /// killed or loses power.
    static Script addedTo(Script script) {
        SplittableRandom random = new SplittableRandom(script.setting().seed() * 31 + 90);
        List<Script.Line> lines = new ArrayList<>(script.lines());
        long endNanos = (lines.isEmpty() ? 0 : lines.getLast().atNanos()) + 2 * SECOND;
        int machines = script.setting().machines();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            long atNanos = random.nextLong(endNanos / 3, endNanos);
            lines.add(new Script.Line(
                    atNanos, new Script.Happening.Erases(1 + random.nextInt(machines), random.nextInt(1 << 20))));
            int victim = 1 + random.nextInt(machines);
            long killNanos = atNanos + random.nextLong(5 * SECOND);
            boolean isPower = script.has(Script.Happening.PowerLost.class) && random.nextBoolean();
            int operations = random.nextInt(30);
            lines.add(new Script.Line(
                    killNanos,
                    isPower
                            ? new Script.Happening.PowerLost(victim, operations)
                            : new Script.Happening.Killed(victim, operations)));
            lines.add(
                    new Script.Line(killNanos + random.nextLong(1, 10 * SECOND), new Script.Happening.Started(victim)));
        }
        return script.with(lines);
    }

    /// Proposes an erasure in the same way as `Eraser`, but without retries.
    void order(SimulatedMachine machine, int choice) {
        SimulatedProcess process = machine.process();
        if (process == null) {
            return;
        }
        List<RelativePath> known = Stream.concat(Stream.of(RelativePath.ROOT), simulation.namedPaths().stream())
                .sorted()
                .toList();
        long now = process.catalog().appliedIndex();
        ErasureTarget target =
                new ErasureTarget(known.get(choice / 4 % known.size()), now, choice % 4 == 0 ? now / 2 : now);
        HistoryRecord.Signature by =
                new HistoryRecord.Signature(machine.member().node(), machine.millis());
        HistoryCommand order = process.catalog()
                .read(view -> new HistoryCommand.OrderErasure(
                        view.erasureProgress().orderIndex(), target, Eraser.record(view, target, by, "")));
        var _ = process.consensus().propose(process.catalog().encode(new Command.ChangeHistory(order)));
    }

    /// Called once for each commit, as soon as any node has applied the commit.
    void committed(Catalog catalog) {
        boolean _ = catalog.read(view -> {
            Map<Version, HistoryRecord> now = new HashMap<>();
            view.forEachHistory(some -> some.forEach(one -> now.put(new Version(one.entry(), one.revision()), one)));
            notePaths(view, now.values());
            if (running.isPresent() && simulation.proposal(view.appliedIndex()).isEmpty()) {
                records.forEach((version, record) -> {
                    if (!now.containsKey(version)) {
                        erased(record, running.orElseThrow());
                    }
                });
            }
            view.forEachEntry(entry -> digest(entry.content()).ifPresent(erased::remove));
            now.values().forEach(record -> digest(record).ifPresent(erased::remove));
            records = now;
            running = view.erasureProgress().target();
            running.ifPresent(targets::add);
            return true;
        });
    }

    private void notePaths(Catalog.View view, Collection<HistoryRecord> all) {
        view.forEachEntry(entry -> {
            pathsOf(entry.id()).add(Objects.requireNonNull(view.path(entry.id())));
            noteName(entry);
        });
        view.journal(view.appliedIndex() - 1, 1).forEach(line -> noteName(line.entry()));
        all.forEach(record -> record.path().ifPresent(pathsOf(record.entry())::add));
    }

    private void noteName(Entry entry) {
        names.computeIfAbsent(entry.id(), _ -> new HashSet<>()).add(new CatalogName(entry.parent(), entry.name()));
    }

    private Set<RelativePath> pathsOf(EntryId id) {
        return paths.computeIfAbsent(id, _ -> new HashSet<>());
    }

    private Stream<RelativePath> possiblePaths(EntryId id, int depth) {
        return Stream.concat(
                pathsOf(id).stream(),
                names.getOrDefault(id, Set.of()).stream()
                        .filter(_ -> depth > 0)
                        .flatMap(name ->
                                possiblePaths(name.parent(), depth - 1).map(above -> above.child(name.name()))));
    }

    private void erased(HistoryRecord record, ErasureTarget target) {
        if (record.superseded().orElseThrow().by().logIndex() > target.untilIndex()
                || possiblePaths(record.entry(), 4).noneMatch(path -> path.startsWith(target.path()))) {
            simulation.violation("erased, but not ordered: " + record + " by " + target);
        }
        digest(record).ifPresent(erased::add);
    }

    private static Optional<Digest> digest(HistoryRecord record) {
        return record.state().flatMap(state -> digest(state.content()));
    }

    private static Optional<Digest> digest(Content content) {
        return switch (content) {
            case Content.File file -> Optional.of(file.digest());
            case Content.Symlink link -> Optional.of(Digest.of(link.target()));
            case Content.Directory() -> Optional.empty();
        };
    }

    boolean isErased(Digest content) {
        return erased.contains(content);
    }

    void judge() {
        for (ErasureTarget target : targets) {
            records.values().stream()
                    .filter(record -> record.superseded().orElseThrow().by().logIndex() <= target.untilIndex()
                            && pathsOf(record.entry()).stream().allMatch(path -> path.startsWith(target.path())))
                    .forEach(record -> simulation.violation("ordered, but not erased: " + record + " by " + target));
        }
        simulation.machines().forEach(this::requireErased);
    }

    private void requireErased(SimulatedMachine machine) {
        String node = "node " + machine.number();
        if (!new Catalog(machine.catalogStore())
                .read(Catalog.View::erasureProgress)
                .isFinishedOn(machine.member())) {
            simulation.violation(node + " does not finish the erasure");
            return;
        }
        Oracle.eachFile(machine.state(), RelativePath.ROOT, (path, inode) -> {
            if (inode.kind == Kind.FILE
                    && inode.bytes.length > 0
                    && isErased(simulation.ledger().digests().of(inode))
                    && !isBaseOfUndoneCopy(machine, inode)) {
                simulation.violation(node + " keeps an erased content in " + path);
            }
        });
        LongStream.rangeClosed(
                        simulation.log().firstKeptIndex(machine.member()),
                        simulation.log().size())
                .filter(logIndex -> simulation.proposal(logIndex).stream()
                        .flatMap(one -> one.contents().stream())
                        .anyMatch(bytes -> bytes.size() > 0 && isErased(Digest.of(bytes))))
                .forEach(logIndex -> simulation.violation(node + " keeps an erased content at log index " + logIndex));
    }

    /// Returns whether the file is the base of a reverted (`undone`) version. A node may store such a version as
    /// a base file plus the bytes that were appended to it. An erasure may leave the base file in place, because
    /// the reverted version was not erased and still needs it.
    private static boolean isBaseOfUndoneCopy(SimulatedMachine machine, SimulatedDisk.Inode base) {
        List<RelativePath> files = new ArrayList<>();
        Oracle.eachFile(machine.state(), RelativePath.ROOT, (path, _) -> files.add(path));
        return files.stream().anyMatch(path -> path.toString().endsWith(".added-after-" + base.bytes.length));
    }
}
