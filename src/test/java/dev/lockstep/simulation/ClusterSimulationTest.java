package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Whole clusters, from the same seeds in every run. `-Dlockstep.seed=N` runs one seed, `-Dlockstep.seeds=N`
/// so many of each kind.
final class ClusterSimulationTest {
    private static final long COUNT = Long.getLong("lockstep.seeds", Effort.of(80, 250, 500));
    /// Of each special kind.
    private static final long FIXED = Long.getLong("lockstep.seeds", Effort.of(25, 150, 500));
    /// Of the kinds that `optionsTogetherTakeNothingThatIsGuaranteed` also draws.
    private static final long DRAWN = Long.getLong("lockstep.seeds", Effort.of(25, 60, 500));

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void everySeedHoldsWhatIsGuaranteed() throws IOException, InterruptedException {
        Long one = Long.getLong("lockstep.seed");
        assertThat(Soak.run(one == null ? 1 : one, one == null ? COUNT : 1, Soak::script))
                .isEmpty();
    }

    /// Also the programs of [EverydayPrograms], lock files, and nodes without leases.
    @Test
    void optionsTogetherTakeNothingThatIsGuaranteed() throws IOException, InterruptedException {
        assertThat(Soak.run(1, COUNT, Soak::withAnyOptions)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void programsSeeOnOtherNodesWhatTheySeeOnTheirOwn(Routine routine) throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 4, routine::write)).isEmpty();
    }

    /// `sync` at any moment, disks that fill, and the background work on contents.
    @Test
    void ordersAreAnsweredTruly() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> Operators.addedTo(ScriptWriter.write(seed, Soak.OPTIONS))))
                .isEmpty();
    }

    /// No program works on the machine that runs `sync --from-all`, so its folder is checked every time.
    @Test
    void workThatMovesFindsItsFiles() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> Gatherer.onIdleMachine(ScriptWriter.write(seed, Soak.OPTIONS))))
                .isEmpty();
    }

    @Test
    void noServerLeavesWithTheMajorityOrALastCopy() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 3, MemberRoutine::script)).isEmpty();
    }

    @Test
    void threeVoteWhileServersRenewTheirKeysLeaveAndDie() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 6, MemberRoutine::withSeats)).isEmpty();
    }

    /// In a third of the seeds machines lose power.
    @Test
    void powerLossesTakeNothingThatIsGuaranteed() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withPowerLosses(true))).isEmpty();
    }

    /// Disks that lose bytes say so once; later syncs succeed.
    @Test
    void disksThatFailTakeNothingThatIsGuaranteed() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withFailingDisks()))
                .isEmpty();
    }

    @Test
    void witnessTakesNothingThatIsGuaranteed() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withWitness()))
                .isEmpty();
    }

    @Test
    void versionsThatAReaderUndoesAreFoundByName() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withReader()))
                .isEmpty();
    }

    @Test
    void ownersByNumberAreTheSameEverywhere() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        FIXED,
                        seed -> SimulatedOwners.addedTo(ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true)))))
                .isEmpty();
    }

    @Test
    void ownersByNumberAreNoEditsOnOtherNodes() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, seed -> SimulatedOwners.addedTo(ScriptWriter.ofOneWriter(seed))))
                .isEmpty();
    }

    /// Where no event is lost, all is right before any folder is compared again.
    @Test
    void eventsSuffice() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRescans(false))).isEmpty();
    }

    /// Also what is ignored changes, in half of the seeds.
    @Test
    void rulesThatChangeTakeNothingAway() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRules(true))).isEmpty();
    }

    @Test
    void rulesThatChangeAmongPowerLossesTakeNothingAway() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRules(true).withPowerLosses(true)))
                .isEmpty();
    }

    /// The programs of one machine write alone, in whatever way, and as much at once as they like. Such a run is long.
    @Test
    void oneWriterGetsNoConflictCopies() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, ScriptWriter::ofOneWriter)).isEmpty();
    }

    /// A machine gets an image of its folder, or of folder and state directory, back.
    @Test
    void restoredDiskChangesNothingInTheCluster() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 2, Mishaps::restoreChangesNothing)).isEmpty();
    }

    @Test
    void workOnAServerThatIsCutOffSurvivesAPowerLoss() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 2, Mishaps::workOutlastsPowerLoss)).isEmpty();
    }

    @Test
    void erasedVersionsAreOnNoNodeAndAllOthersStay() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> {
                    Script script =
                            EverydayPrograms.addedTo(ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true)));
                    return ErasureOracle.addedTo(
                            seed % 4 == 0 ? script.withReader() : seed % 7 == 0 ? script.withWitness() : script);
                }))
                .isEmpty();
    }

    @Test
    void erasureReachesMembersThatJoin() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, seed -> ErasureOracle.addedTo(MemberRoutine.script(seed))))
                .isEmpty();
    }

    @Test
    void wholeFolderCanBeRewoundAfterPruningAndRestarts() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, RewindOracle::script)).isEmpty();
    }

    @Test
    void theSameSeedBringsTheSameRunBack() {
        Script script = ScriptWriter.write(7, Soak.OPTIONS);
        Simulation.Ending first = Simulation.run(script, snapshots, null);
        assertThat(Simulation.run(script, snapshots, null)).isEqualTo(first);
        Script other = ScriptWriter.write(8, Soak.OPTIONS);
        assertThat(Simulation.run(other, snapshots, null).hash()).isNotEqualTo(first.hash());
    }

    /// In one process the iteration order of unordered collections would be the same by chance.
    @Test
    void theSameSeedBringsTheSameRunBackInAnotherProcess() throws IOException {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        classPath,
                        Soak.class.getName(),
                        "hash",
                        "7")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String said = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(said).isEqualTo(Long.toString(Soak.hash(7)));
    }

    @Test
    void whatViolatesIsMadeShort() {
        Script script = ScriptWriter.write(7, Soak.OPTIONS);
        Script.Line wanted = script.lines().get(script.lines().size() / 2);
        Script shortest = new Shrinking(tried -> tried.lines().contains(wanted)).shrink(script);
        assertThat(shortest.lines()).isEqualTo(List.of(wanted));
    }
}
