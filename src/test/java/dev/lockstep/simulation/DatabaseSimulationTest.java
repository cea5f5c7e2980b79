package dev.lockstep.simulation;

import static dev.lockstep.simulation.DatabaseOracle.at;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.Script.Happening;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs applications with a SQLite database on simulated clusters. [DatabaseOracle] checks every run.
final class DatabaseSimulationTest {
    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void killsAndPowerLossesLoseNoTransaction() throws IOException, InterruptedException {
        assertThat(Soak.run(1, Effort.of(40, 2000), DatabaseOracle::script)).isEmpty();
    }

    @Test
    void renamedLinkedDeletedIgnoredAndRewoundDatabasesLoseNoTransaction() throws IOException, InterruptedException {
        assertThat(Soak.run(1, Effort.of(40, 2000), DatabaseChores::script)).isEmpty();
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "46, a short series of failed captures releases no rename",
        "92, a rename waits for a database that has changed while the node was down",
        "165, a database that could not be read is not reported after its rename",
        "204, a rename waits for the edition that has replaced a database",
        "225, a rename waits for that edition while it is being scanned",
        "389, the empty log of an empty database is not replicated",
        "447, that edition precedes the rename and survives a power loss",
        "810521, a renamed database does not wait for the file that waits for its image",
        "811185, nor for several such files",
        "832772, a transaction that races with a rewind is kept",
        "820881, a renamed database waits until a majority has its large image",
        "810570, a database continues the empty file whose record a power loss has destroyed",
        "810665, a database that was linked after a power loss keeps its base",
        "811697, so does one that was replaced",
        "811586, the proposal of a closed database survives a power loss",
        "811893, so does that of a new edition",
        "811494, a database that one server writes has no conflict after a power loss",
        "811861, a plain file is durable before it gets an image in place",
        "812083, a database that was renamed over another one is recognized at once",
        "841115, a mark waits for the edition that has replaced an uncommitted database",
        "851023, an empty file that has become a journal is not written again after a power loss",
        "882505, a new empty file is not mistaken for the ignore file after a power loss"
    })
    void choresThatOnceFailed(long seed, String rule) throws IOException, InterruptedException {
        assertThat(Soak.run(seed, 1, DatabaseChores::script)).as(rule).isEmpty();
    }

    /// The first crash leaves an empty database and an empty journal, which are replicated as plain files.
    @Test
    void replicatedEmptyJournalIsDeletedIfTheFirstTransactionStaysUnfinished()
            throws IOException, InterruptedException {
        List<Script.Line> crashes = List.of(
                at(0, new Happening.UsesDatabase(1, 11, 4, false, false, 3)),
                at(10_051, new Happening.UsesDatabase(1, 1, 2, false, true, 19)));

        assertThat(Soak.run(851023, 1, seed -> DatabaseChores.script(seed).with(crashes)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void staleServerDoesNotDisplaceDaysOfWork(long seed) {
        List<Script.Line> lines = new ArrayList<>(
                List.of(at(0, writes(1, 100)), at(10_000, new Happening.CutOff(1)), at(15_000, writes(2, 3))));
        for (int machine = 1; machine <= 3; machine++) {
            lines.add(at(
                    30_000, new Happening.ClockSteps(machine, Duration.ofDays(3).toNanos())));
        }
        lines.addAll(List.of(at(35_000, writes(2, 3)), at(60_000, new Happening.Healed())));

        assertDatabaseIsThatOf(2, 1, seed, lines);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void applicationThatOutlastsAnOverlapKeepsTheName(long seed) {
        assertDatabaseIsThatOf(
                2,
                1,
                seed,
                List.of(
                        at(0, writes(1, 20)),
                        at(8_000, new Happening.CutOff(2)),
                        at(9_000, writes(2, 50)),
                        at(15_000, new Happening.Healed())));
    }

    @Test
    void applicationTakesTheNameFromAServerThatHasDied() {
        assertDatabaseIsThatOf(
                2,
                2,
                1,
                List.of(
                        at(0, writes(1, 100)),
                        at(8_000, new Happening.CutOff(2)),
                        at(9_000, writes(2, 70)),
                        at(15_000, new Happening.Healed()),
                        at(19_000, new Happening.PowerLost(1, 0)),
                        at(100_000, new Happening.Started(1))));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void companionsThatWereReplicatedAsFilesAreFoldedIn(long seed) {
        assertDatabaseIsThatOf(
                1,
                0,
                seed,
                List.of(
                        at(0, new Happening.Acts(1, new UserStep.SavePlainList("app.db"), 0)),
                        at(5_000, new Happening.UsesDatabase(1, 20, 500, false, false, 70 + (int) seed)),
                        at(25_000, new Happening.Acts(1, new UserStep.Remove(DatabaseOracle.PLAIN_LIST), 0))));
    }

    @Test
    void historyKeepsEveryRecentImageAndAnEarlierTimeFindsItsOwn() {
        Catalog catalog =
                new Catalog(played(1, List.of(at(0, writes(1, 60)))).machine(2).catalogStore());

        List<HistoryRecord> history = catalog.read(view -> view.history(DatabaseProgram.MAIN, 100));

        assertThat(history).hasSize(14).noneMatch(HistoryRecord::isUnfinished);
        try (Workspace.Scope scope =
                new FolderIndex(new MemoryIndexStore()).workspace().scope()) {
            Optional<Entry> earlier =
                    catalog.walk(view -> view.before(history.get(3).revision().logIndex() - 1, null, scope)
                            .view()
                            .find(DatabaseProgram.MAIN));
            assertThat(earlier.map(Entry::revision)).contains(history.get(4).revision());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {96100575, 96101331, 96201134})
    void powerLossAtTheFirstUseOfADatabaseDoesNoHarm(long seed) {
        assertThat(Simulation.run(DatabaseOracle.script(seed), snapshots, null).violations())
                .isEmpty();
    }

    private static Happening writes(int machine, int seconds) {
        return new Happening.UsesDatabase(machine, seconds, 1000, false, false, 0);
    }

    private void assertDatabaseIsThatOf(int machine, int copies, long seed, List<Script.Line> lines) {
        Simulation simulation = played(seed, lines);
        DatabaseOracle oracle = simulation.databases().orElseThrow();

        assertThat(oracle.transactionsIn(oracle.found(simulation.machine(3), DatabaseProgram.MAIN)).stream())
                .containsAll(oracle.confirmedOn(simulation.machine(machine)).stream()
                        .boxed()
                        .toList());
        assertThat(simulation.machine(3).folder().children).hasSize(1 + copies);
    }

    private Simulation played(long seed, List<Script.Line> lines) {
        Simulation simulation = Simulation.played(DatabaseOracle.script(seed, lines), snapshots, null);
        assertThat(simulation.violations()).isEmpty();
        return simulation;
    }
}
