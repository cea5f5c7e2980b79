package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the two situations after a power loss in which no node can tell damage from the work of a program. Each
/// script runs with and without the circumstance that causes the limit, to show that the limit ends there.
final class PowerLossLimitsTest {
    private static final RelativePath FILE = RelativePath.of("f");

    /// The maximum number of power losses that are tried. Each keeps a random part of the unsynced data, and about
    /// one in twenty brings back a damaged file without its index record.
    private static final int LOSSES_MAX = 500;

    /// Makes [ErasureOracle#order] erase all old versions in the whole folder.
    private static final int EVERYTHING = 1;

    private final List<Script.Line> lines = new ArrayList<>();

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void editBeforeTheRepairIsKeptAsUndoneOnlyIfTheClockIsBehind() {
        saves(1_000, 2, FILE, 1);
        happens(10_000, new Happening.PowerLost(1, 0));
        saves(11_000, 1, FILE, 2);
        happens(12_000, new Happening.Started(1));
        happens(12_001, new Happening.Syncs(1));
        happens(20_000, new Happening.Syncs(1));
        Simulation punctual = play(1);
        assertThat(punctual.isCommitted(edit(punctual).digest())).isTrue();

        happens(600, new Happening.ClockSteps(1, -Duration.ofHours(1).toNanos()));
        Simulation behind = play(1);
        assertThat(behind.isCommitted(edit(behind).digest())).isFalse();
        assertThat(behind.ledger().isUndoneAfterLoss(edit(behind))).isTrue();
    }

    private static Ledger.Owed edit(Simulation simulation) {
        return simulation.ledger().owed().getLast();
    }

    @Test
    void damagedFileThatWasDeletedReturnsOnlyIfItsHistoryWasErased() {
        saves(1_000, 2, FILE, 1);
        // The sync of another file makes the name of the received file durable, but not its bytes.
        acts(1_500, 1, new UserStep.Open(2, RelativePath.of("other"), UserStep.Opening.TRUNCATE));
        acts(1_500, 1, new UserStep.Sync(2));
        acts(1_500, 1, new UserStep.Close(2));
        acts(2_000, 2, new UserStep.Remove(FILE));
        happens(2_500, new Happening.PowerLost(1, 0));
        happens(8_000, new Happening.Started(1));
        happens(3_000, new Happening.Erases(2, EVERYTHING));
        long seed = LongStream.rangeClosed(1, LOSSES_MAX)
                .filter(one -> hasReplicatedDamage(play(one)))
                .findFirst()
                .orElseThrow();

        lines.removeIf(line -> line.happening() instanceof Happening.Erases);
        assertThat(replicated(play(seed))).isNull();
    }

    private static boolean hasReplicatedDamage(Simulation simulation) {
        SimulatedDisk.Inode file = replicated(simulation);
        return file != null && (file.bytes.length == 0 || file.bytes[0] == 0);
    }

    /// Returns the file on a machine that has neither written it nor lost power.
    private static SimulatedDisk.@Nullable Inode replicated(Simulation simulation) {
        SimulatedMachine peer = simulation.machine(3);
        return peer.disk().findOrNull(peer.folder(), FILE);
    }

    private Simulation play(long seed) {
        Setting setting = new Setting(seed, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
        Simulation simulation = Simulation.played(new Script(setting, lines), snapshots, null);
        Soak.clear(snapshots);
        assertThat(simulation.violations()).as("seed %d", seed).isEmpty();
        return simulation;
    }

    private void saves(long atMillis, int machine, RelativePath path, int token) {
        acts(atMillis, machine, new UserStep.Open(1, path, UserStep.Opening.TRUNCATE));
        acts(atMillis, machine, new UserStep.Write(1, token, 1));
        acts(atMillis, machine, new UserStep.Close(1));
    }

    private void acts(long atMillis, int machine, UserStep step) {
        happens(atMillis, new Happening.Acts(machine, step, 0));
    }

    private void happens(long atMillis, Happening happening) {
        lines.add(new Script.Line(Duration.ofMillis(atMillis).toNanos(), happening));
    }
}
