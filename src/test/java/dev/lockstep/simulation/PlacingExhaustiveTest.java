package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests all sequences of up to three operations that a program can perform on three names. Each sequence is run
/// many times, and each run kills a node before a different disk operation or write to the folder index. The test
/// kills both the node where the program runs and a node that receives the changes.
///
/// A normal run tests only a sample. The sampling interval is `STRIDE` for sequences of two operations, and
/// `STRIDE * STRIDE` for sequences of three. `./test --soak` tries all sequences.
final class PlacingExhaustiveTest {
    private static final long MILLI = 1_000_000;
    private static final long BEGIN_NANOS = 4_000 * MILLI;
    private static final long RESTART_NANOS = 6_000 * MILLI;
    private static final int ORIGIN = 1;
    private static final int OTHER = 2;
    private static final int OPERATIONS_MAX = 2_000;
    /// The sampling interval: only every n-th sequence is tested. The interval must be coprime to the size of
    /// `ALPHABET`. Otherwise, all sampled sequences would begin with the same few operations.
    private static final int STRIDE = Effort.of(23, 5, 1);

    private static final Setting SETTING = new Setting(1, 3, 1, true, Long.MAX_VALUE, 2 * MILLI, false);

    private static final RelativePath A = RelativePath.of("a");
    private static final RelativePath B = RelativePath.of("b");
    private static final RelativePath D = RelativePath.of("d");
    private static final RelativePath INNER = RelativePath.of("d/a");

    private static final List<List<UserStep>> ALPHABET = List.of(
            saved(A, 11),
            saved(B, 12),
            saved(INNER, 13),
            List.of(new UserStep.Rename(A, B, RenameMode.REPLACE)),
            List.of(new UserStep.Rename(A, B, RenameMode.EXCHANGE)),
            List.of(new UserStep.Remove(A)),
            List.of(new UserStep.Rename(D, B, RenameMode.NO_REPLACE)),
            List.of(new UserStep.Rename(A, INNER, RenameMode.REPLACE)),
            List.of(new UserStep.RemoveTree(D)),
            List.of(new UserStep.Remove(B), new UserStep.MakeSymlink(B, "a")),
            List.of(new UserStep.ChangeMode(A, 0600)),
            List.of(new UserStep.MakeDirectories(D), new UserStep.Rename(D, A, RenameMode.EXCHANGE)));

    /// The sequences that swap a name with a new file or directory. `./test --all` adds them to the sample.
    private static final Set<Integer> SWAPS_WITH_NEW = Set.of(150, 850, 1014, 1775, 1859);

    private final AtomicLong runs = new AtomicLong();

    @TempDir
    private Path snapshots;

    private static List<UserStep> saved(RelativePath path, int token) {
        return List.of(
                new UserStep.MakeDirectories(path.parent()),
                new UserStep.Open(token, path, Opening.TRUNCATE),
                new UserStep.Write(token, token, 1),
                new UserStep.Close(token));
    }

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void crashAtAnyDiskOperationLeavesAllFilesIntact() {
        int letters = ALPHABET.size();
        int all = letters + letters * letters + letters * letters * letters;
        List<String> violations = IntStream.range(0, all)
                .parallel()
                .filter(number ->
                        number % stride(number) == 0 || (STRIDE < ALPHABET.size() && SWAPS_WITH_NEW.contains(number)))
                .mapToObj(this::violationsOf)
                .flatMap(List::stream)
                .toList();
        System.out.printf(Locale.ROOT, "%d runs%n", runs.get());
        assertThat(violations).isEmpty();
    }

    private static int stride(int number) {
        return switch (letters(number).size()) {
            case 1 -> 1;
            case 2 -> STRIDE;
            default -> STRIDE * STRIDE;
        };
    }

    private List<String> violationsOf(int number) {
        List<String> found = new ArrayList<>();

        for (int machine : new int[] {ORIGIN, OTHER}) {
            for (int operation = 1; operation <= OPERATIONS_MAX; operation++) {
                Simulation.Ending ending = Simulation.run(script(number, machine, operation), snapshots, null);
                runs.incrementAndGet();
                if (!ending.violations().isEmpty()) {
                    found.add("sequence " + number + " " + letters(number) + ", node " + machine
                            + " killed before operation " + operation + ": " + ending.violations());
                }
                if (ending.deaths() == 0) {
                    break;
                }
            }
        }

        return found;
    }

    /// Returns the operations of a sequence as indexes into `ALPHABET`. Sequences are numbered by length: first
    /// those with one operation, then those with two, then those with three.
    private static List<Integer> letters(int number) {
        int letters = ALPHABET.size();
        int rest = number;
        int length = 1;
        for (int count = letters; rest >= count; count *= letters) {
            rest -= count;
            length++;
        }
        List<Integer> sequence = new ArrayList<>();
        for (int i = 0; i < length; i++) {
            sequence.add(rest % letters);
            rest /= letters;
        }
        return sequence;
    }

    private static Script script(int number, int machine, int operation) {
        List<Script.Line> lines = new ArrayList<>();
        saved(A, 1).forEach(step -> lines.add(acts(700 * MILLI, step)));
        saved(INNER, 2).forEach(step -> lines.add(acts(700 * MILLI, step)));
        lines.add(new Script.Line(BEGIN_NANOS, new Happening.Killed(machine, operation)));
        long atNanos = BEGIN_NANOS;
        for (int letter : letters(number)) {
            for (UserStep step : ALPHABET.get(letter)) {
                lines.add(acts(atNanos, step));
            }
            // The pause varies, so that the node detects the operations together in some sequences and separately
            // in others.
            atNanos += number % 3 * 15L * MILLI;
        }
        lines.add(new Script.Line(RESTART_NANOS, new Happening.Started(machine)));
        return new Script(SETTING, lines);
    }

    private static Script.Line acts(long atNanos, UserStep step) {
        return new Script.Line(atNanos, new Happening.Acts(ORIGIN, step, 0));
    }
}
