package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks that programs on the other machines see the files of a workload ([Routine]) in the same way as programs
/// on machine 1.
final class RoutineOracle {
    private static final long ROTATION_WAIT_NANOS = 2_000_000_000L;

    private final Simulation simulation;
    private final Routine routine;
    private final Script script;
    private final @Nullable OrderOracle order;
    private final @Nullable PrefixOracle prefixes;
    private final @Nullable ReleaseOracle releases;
    private final @Nullable OpenFilesOracle openFiles;
    private final Map<SimulatedMachine, Follower> followers = new HashMap<>();

    @SuppressWarnings("ArrayRecordComponent")
    private record RotatedLog(byte[] bytes, long rotatedNanos) {}

    /// Follows a file by its name, as `tail -F` does.
    private static final class Follower {
        private final ByteArrayOutputStream shown = new ByteArrayOutputStream();

        /// The times at which this simulated `tail -F` noticed that its file had been renamed or replaced.
        private final List<Long> leftNanos = new ArrayList<>();

        private @Nullable Inode file;
        private int position;
        private long missingSinceNanos = -1;
    }

    RoutineOracle(Simulation simulation, Routine routine, Script script) {
        this.simulation = simulation;
        this.routine = routine;
        this.script = script;
        this.order = routine == Routine.COPY ? new OrderOracle(simulation, script) : null;
        this.prefixes = routine == Routine.REPOSITORY ? new PrefixOracle(simulation) : null;
        this.openFiles = routine == Routine.STORE ? new OpenFilesOracle(simulation) : null;
        this.releases = routine == Routine.DEPLOYMENT ? new ReleaseOracle(simulation, routine.path()) : null;
    }

    /// Called after each step of a program.
    void wrote() {
        if (openFiles != null) {
            openFiles.wrote();
        }
        if (prefixes != null) {
            prefixes.wrote();
        }
        if (releases != null) {
            releases.wrote();
        }
    }

    private static Stream<UserStep> steps(Script script) {
        return script.lines().stream()
                .map(Script.Line::happening)
                .flatMap(one -> one instanceof Script.Happening.Acts acts ? Stream.of(acts.step()) : Stream.empty());
    }

    /// Checks the folder of a machine. Called before each disk operation of the machine's node.
    void observe(SimulatedMachine machine) {
        if (openFiles != null) {
            openFiles.observe(machine);
        }
        if (order != null) {
            order.observe(machine);
        }
        if (prefixes != null) {
            prefixes.observe(machine);
        }
        if (releases != null) {
            releases.observe(machine);
        }
        Follower follower = followers.computeIfAbsent(machine, _ -> new Follower());
        Inode now = machine.disk().findOrNull(machine.folder(), routine.path());
        long nowNanos = simulation.time().nowNanos();
        // A path may be missing only within one iteration of the node's control loop. Such an iteration takes no
        // virtual time.
        if (routine == Routine.SWAP && follower.missingSinceNanos >= 0 && nowNanos > follower.missingSinceNanos) {
            simulation.violation("node " + machine.number() + " lacks " + routine.path() + " for a time");
        }
        if (routine == Routine.BULK && now != null && follower.file == null) {
            requireTreeOfMarker(machine);
        }
        if (follower.file != null && now != follower.file && follower.missingSinceNanos < 0) {
            follower.leftNanos.add(nowNanos);
        }
        if (now == null) {
            boolean isGone = follower.file != null && follower.missingSinceNanos < 0;
            follower.missingSinceNanos = isGone ? nowNanos : follower.missingSinceNanos;
            return;
        }
        int from = now == follower.file && now.bytes.length >= follower.position ? follower.position : 0;
        follower.shown.write(now.bytes, from, now.bytes.length - from);
        follower.file = now;
        follower.position = now.bytes.length;
        follower.missingSinceNanos = -1;
    }

    void judge() {
        new Catalog(simulation.machines().getFirst().catalogStore()).walk(view -> {
            if (view.conflictCopyCount() > 0) {
                simulation.violation("writers that took turns got conflict copies: " + view.conflictCopies(3));
            }
            switch (routine) {
                case TURNS -> requireAllChunks(view);
                case ROTATION -> requireEachLineOnce();
                case DUMP -> requireWholeDump(view);
                case SWAP -> requireOneSite(view);
                case BULK ->
                    view.find(routine.path().parent())
                            .ifPresent(tree -> simulation.violation("the deleted tree has returned: " + tree));
                case COPY, REPOSITORY, DEPLOYMENT, STORE ->
                    simulation.machines().forEach(this::observe);
            }
            return true;
        });
    }

    private void requireTreeOfMarker(SimulatedMachine machine) {
        steps(script)
                .flatMap(step -> step instanceof UserStep.Open open ? Stream.of(open.path()) : Stream.empty())
                .filter(file -> file.startsWith(routine.path().parent())
                        && machine.disk().findOrNull(machine.folder(), file) == null)
                .findFirst()
                .ifPresent(file -> simulation.violation("on node " + machine.number() + " the marker passes " + file));
    }

    private void requireAllChunks(Catalog.View view) {
        long sizeBytes = steps(script)
                        .mapToLong(step -> step instanceof UserStep.AppendInTurn append ? append.copies() : 0)
                        .sum()
                * SimulatedUser.TOKEN_BYTES;
        Content content = view.find(routine.path()).map(Entry::content).orElse(null);
        if (!(content instanceof Content.File file) || file.sizeBytes() != sizeBytes) {
            simulation.violation("the upload of " + sizeBytes + " bytes ends as " + content);
        }
    }

    private void requireEachLineOnce() {
        List<RotatedLog> logs = new ArrayList<>();
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (Script.Line line : script.lines()) {
            if (line.happening() instanceof Script.Happening.Acts acts) {
                write(acts.step(), log);
                write(acts.step(), all);
                if (acts.step() instanceof UserStep.Rename rename
                        && rename.from().equals(routine.path())) {
                    logs.add(new RotatedLog(log.toByteArray(), line.atNanos()));
                    log.reset();
                }
            }
        }
        for (SimulatedMachine machine :
                simulation.machines().subList(1, simulation.machines().size())) {
            Follower follower = Objects.requireNonNull(followers.get(machine));
            if (!hasSeen(follower, logs)) {
                simulation.violation("a follower of the log on node " + machine.number() + " sees "
                        + lines(follower.shown) + ", not " + lines(all));
            }
        }
    }

    /// Returns whether the simulated `tail -F` saw every line exactly once. The last lines of a rotated log file
    /// may be missing, but only if the node first waited the documented two seconds before it applied the
    /// rotation.
    private static boolean hasSeen(Follower follower, List<RotatedLog> logs) {
        byte[] shown = follower.shown.toByteArray();
        int position = 0;
        for (int number = 0; number < logs.size(); number++) {
            RotatedLog log = logs.get(number);
            int end = Math.min(shown.length, position + log.bytes().length);
            int mismatch = Arrays.mismatch(log.bytes(), Arrays.copyOfRange(shown, position, end));
            boolean hasWaited = number < follower.leftNanos.size()
                    && follower.leftNanos.get(number) - log.rotatedNanos() >= ROTATION_WAIT_NANOS;
            if (mismatch >= 0 && !hasWaited) {
                return false;
            }
            position += mismatch < 0 ? log.bytes().length : mismatch - mismatch % SimulatedUser.TOKEN_BYTES;
        }
        return position == shown.length;
    }

    private static void write(UserStep step, ByteArrayOutputStream to) {
        if (step instanceof UserStep.Write(int _, int token, int copies)) {
            to.writeBytes(SimulatedUser.text(token, copies));
        }
    }

    private static String lines(ByteArrayOutputStream text) {
        List<String> lines = new ArrayList<>();
        text.toString(StandardCharsets.US_ASCII)
                .lines()
                .map(line -> line.replaceFirst("^0+", ""))
                .forEach(line -> {
                    if (lines.isEmpty() || !lines.getLast().equals(line)) {
                        lines.add(line);
                    }
                });
        return String.join(" ", lines);
    }

    private void requireWholeDump(Catalog.View view) {
        List<ByteArrayOutputStream> nights = new ArrayList<>();
        steps(script).forEach(step -> {
            if (step instanceof UserStep.Open) {
                nights.add(new ByteArrayOutputStream());
            }
            write(step, nights.getLast());
        });
        Bytes before = Bytes.wrap(nights.get(Math.max(0, nights.size() - 2)).toByteArray());
        Optional<Content> restored = view.versions(routine.path())
                .previous()
                .flatMap(HistoryRecord::state)
                .map(HistoryRecord.State::content);
        if (!restored.equals(Optional.of(new Content.File(Digest.of(before), before.size())))) {
            simulation.violation("restore gives " + restored + ", not the dump before, of " + before.size() + " bytes");
        }
    }

    private void requireOneSite(Catalog.View view) {
        List<Entry> top = view.children(EntryId.ROOT, 3);
        if (top.size() != 1) {
            simulation.violation("beside the site there is more: "
                    + top.stream().map(Entry::name).toList());
        }
    }
}
