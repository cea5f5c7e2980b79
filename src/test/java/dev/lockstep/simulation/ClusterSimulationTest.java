package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Simulates whole clusters, with the same seeds in every test run. `-Dlockstep.seeds=N` sets the number of seeds
/// for each kind of script. `-Dlockstep.seed=N` selects a single seed for the default script.
final class ClusterSimulationTest {
    private static final long COUNT = Long.getLong("lockstep.seeds", Effort.of(80, 100, 500));
    /// The number of seeds for tests that use a specialized script instead of the default script.
    private static final long FIXED = Long.getLong("lockstep.seeds", Effort.of(25, 48, 500));
    /// The number of seeds for tests that enable one option of the simulator, such as power losses. Fewer seeds
    /// suffice here, because another test covers random combinations of these options.
    private static final long DRAWN = Long.getLong("lockstep.seeds", Effort.of(25, 30, 500));

    private static final long OFFICES = Long.getLong("lockstep.officeSeeds", FIXED);

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void replicationGuaranteesHoldInEveryRandomlyGeneratedRun() throws IOException, InterruptedException {
        Long one = Long.getLong("lockstep.seed");
        assertThat(Soak.run(one == null ? 1 : one, one == null ? COUNT : 1, Soak::script))
                .isEmpty();
    }

    @Test
    void runsAndPlansEndWithTheSameTree() {
        for (long seed = 1; seed <= DRAWN; seed++) {
            Script script = ScriptWriter.ofOneWriter(seed, false).withPunctualPrograms();

            assertThat(finalTree(script)).as("seed " + seed).isEqualTo(finalTree(script.withoutRuns()));
        }
    }

    private Map<RelativePath, String> finalTree(Script script) {
        Simulation simulation = Simulation.played(script, snapshots, null);
        Soak.clear(snapshots);
        assertThat(simulation.violations())
                .as("seed " + script.setting().seed())
                .isEmpty();
        return new Oracle(simulation).tree(simulation.machines().getLast());
    }

    /// The random options include typical applications ([EverydayPrograms]), lock files, and nodes that cannot
    /// use file leases.
    @Test
    void simulationFindsNoViolationsWithRandomCombinationsOfOptions() throws IOException, InterruptedException {
        assertThat(Soak.run(1, COUNT, Soak::withAnyOptions)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void programsSeeTheSameFilesOnEveryNode(Routine routine) throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 4, routine::write)).isEmpty();
    }

    /// Administrators run `sync` at random times, disks fill up, and the nodes run their background maintenance.
    @Test
    void syncCommandDoesNotSucceedUntilAllLocalChangesAreCommitted() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> Operators.addedTo(ScriptWriter.write(seed, Soak.OPTIONS))))
                .isEmpty();
    }

    /// No program writes on the machine that runs `sync --from-all`. The test can therefore check the folder of
    /// that machine after every command.
    @Test
    void syncCommandFetchesFilesFromOtherNodesWithTheFromAllOption() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> SyncFromAllRun.onIdleMachine(ScriptWriter.write(seed, Soak.OPTIONS))))
                .isEmpty();
    }

    @Test
    void removingAServerNeverLosesQuorumOrTheLastCopyOfAFile() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 3, MemberRoutine::script)).isEmpty();
    }

    @Test
    void lastHolderOfAFileStaysWhileTheOtherServerIsFull() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 6, MemberRoutine::withFullHeir)).isEmpty();
    }

    @Test
    void contentsThatAreNeverCommittedLeaveTheStagingDirectory() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 6, MemberRoutine::withAbandonedContents)).isEmpty();
    }

    @Test
    void clusterKeepsThreeVotersDespiteMembershipChanges() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 6, MemberRoutine::withVoterSlots)).isEmpty();
    }

    @Test
    void transferringAllVotesToNewMachinesLosesNoVersion() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 6, MemberRoutine::replacingAll)).isEmpty();
    }

    /// In a third of the simulated runs, machines lose power.
    @Test
    void simulatedClusterViolatesNoInvariantDespitePowerLosses() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withPowerLosses(true))).isEmpty();
    }

    /// A disk that loses written data reports the error only once. Later syncs succeed.
    @Test
    void consistencyGuaranteesHoldWhenDisksLoseWrites() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withFailingDisks()))
                .isEmpty();
    }

    @Test
    void guaranteesHoldWithTwoServersAndAWitness() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withWitness()))
                .isEmpty();
    }

    @Test
    void readOnlyNodeKeepsRevertedEditsInTheHistory() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        DRAWN,
                        seed -> ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true))
                                .withReader()))
                .isEmpty();
    }

    @Test
    void numericOwnersAreTheSameOnAllNodes() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        FIXED,
                        seed -> SimulatedOwners.addedTo(ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true)))))
                .isEmpty();
    }

    @Test
    void extendedAttributesConvergeAndRecycleBinsLoseNothing() throws IOException, InterruptedException {
        assertThat(Soak.run(
                        1,
                        OFFICES,
                        seed -> SimulatedOffices.addedTo(ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true)))))
                .isEmpty();
        assertThat(Soak.run(1, OFFICES / 5, seed -> SimulatedOffices.addedTo(ScriptWriter.ofOneWriter(seed))))
                .isEmpty();
    }

    @Test
    void holdersOfALockNeverOverlapAndFindTheFilesOfTheirPredecessors() throws IOException, InterruptedException {
        assertThat(Soak.run(1, Long.getLong("lockstep.lockSeeds", FIXED), SimulatedLocks::write))
                .isEmpty();
    }

    @Test
    void unknownAccountsGetASubstituteUntilTheyExist() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, seed -> SimulatedOwners.withMissingAccounts(ScriptWriter.ofOneWriter(seed))))
                .isEmpty();
    }

    @Test
    void remoteChownIsNotMistakenForALocalEdit() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, seed -> SimulatedOwners.addedTo(ScriptWriter.ofOneWriter(seed))))
                .isEmpty();
    }

    /// If no inotify event is lost, all folders must converge without a periodic rescan.
    @Test
    void foldersConvergeWithoutRescansIfNoInotifyEventIsLost() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRescans(false))).isEmpty();
    }

    /// In half of the simulated runs, programs also edit the ignore rules.
    @Test
    void changingTheIgnoreRulesLosesNoFiles() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRules(true))).isEmpty();
    }

    @Test
    void clusterStaysConsistentDespiteIgnoreRuleChangesAndPowerLosses() throws IOException, InterruptedException {
        assertThat(Soak.run(1, DRAWN, Soak.OPTIONS.withRules(true).withPowerLosses(true)))
                .isEmpty();
    }

    /// Only the programs on one machine write. The programs save files in many different ways and in large
    /// bursts. Each run is slow, so the test uses fewer seeds.
    @Test
    void singleWriterCausesNoConflictCopies() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, ScriptWriter::ofOneWriter)).isEmpty();
    }

    /// A machine's folder is restored from an image, either alone or together with the state directory.
    @Test
    void restoredDiskImageOnOneNodeDoesNotRollBackFilesOnOtherNodes() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 2, VmFaults::restoreChangesNothing)).isEmpty();
    }

    @Test
    void restoredFolderThatIsOlderThanTheJournalChangesNoFiles() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 4, VmFaults::restoreBeyondJournalChangesNothing))
                .isEmpty();
    }

    @Test
    void serverThatJoinsWithAnOldFolderChangesNoFiles() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 4, VmFaults::rejoinChangesNothing)).isEmpty();
    }

    @Test
    void editsMadeOnADisconnectedServerSurviveAPowerLoss() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 2, VmFaults::workOutlastsPowerLoss)).isEmpty();
    }

    @Test
    void repairAfterAPowerLossKeepsChangesThatResembleDamage() throws IOException, InterruptedException {
        assertThat(Soak.run(100, FIXED, VmFaults::workAroundPowerLoss)).isEmpty();
    }

    @Test
    void erasedVersionsAreRemovedEverywhereAndOtherVersionsAreKept() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED, seed -> {
                    Script script =
                            EverydayPrograms.addedTo(ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true)));
                    return ErasureOracle.addedTo(
                            seed % 4 == 0 ? script.withReader() : seed % 7 == 0 ? script.withWitness() : script);
                }))
                .isEmpty();
    }

    @Test
    void eraseCommandAlsoRemovesFileVersionsFromNewMembers() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, seed -> ErasureOracle.addedTo(MemberRoutine.script(seed))))
                .isEmpty();
    }

    @Test
    void wholeFolderCanBeRewoundAfterPruningAndRestarts() throws IOException, InterruptedException {
        assertThat(Soak.run(1, FIXED / 5, RewindOracle::script)).isEmpty();
    }

    @Test
    void sameSeedReproducesTheSameRun() {
        Script script = ScriptWriter.write(7, Soak.OPTIONS);
        Simulation.Ending first = Simulation.run(script, snapshots, null);
        assertThat(Simulation.run(script, snapshots, null)).isEqualTo(first);
        Script other = ScriptWriter.write(8, Soak.OPTIONS);
        assertThat(Simulation.run(other, snapshots, null).hash()).isNotEqualTo(first.hash());
    }

    /// Uses a second JVM, because the iteration order of unordered collections can be constant within one JVM and
    /// still differ between JVMs.
    @Test
    void sameSeedReproducesTheSameRunInAnotherProcess() throws IOException {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UnlockExperimentalVMOptions",
                        "-XX:hashCode=3",
                        "-cp",
                        classPath,
                        Soak.class.getName(),
                        "hashes",
                        "1",
                        Long.toString(DRAWN))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String said = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(said.lines()).containsExactlyElementsOf(Soak.hashes(1, DRAWN));
    }

    @Test
    void failingSimulationScriptIsMinimizedToTheFaultyLine() {
        Script script = ScriptWriter.write(7, Soak.OPTIONS);
        Script.Line wanted = script.lines().get(script.lines().size() / 2);
        Script shortest = new Shrinking(tried -> tried.lines().contains(wanted)).shrink(script);
        assertThat(shortest.lines()).isEqualTo(List.of(wanted));
    }
}
