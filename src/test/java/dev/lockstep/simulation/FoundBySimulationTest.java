package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Regression tests for bugs that the simulator has found. Each test replays either the seed that found a bug or
/// the shortest script that still reproduced it.
///
/// A "torn" file is a file whose unsynced bytes were partly or completely lost in a power loss or a disk failure.
final class FoundBySimulationTest {
    private static final Setting FINE = new Setting(3368, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
    private static final Setting SLOW = new Setting(7346, 4, 1, true, Long.MAX_VALUE, 200_000_000, false);

    private static final ScriptWriter.Options BEFORE_GATHERING =
            Soak.OPTIONS.withPowerLosses(false).withGathering(false);

    private final List<Script.Line> lines = new ArrayList<>();

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    private void acts(double atMillis, int machine, UserStep step, int afterOperations) {
        happens(atMillis, new Happening.Acts(machine, step, afterOperations));
    }

    private void happens(double atMillis, Happening happening) {
        lines.add(new Script.Line((long) (atMillis * 1e6), happening));
    }

    /// Asserts that the script causes no violation. The failure message contains the full trace of the run.
    private void assertHolds(Setting setting) {
        Script script = new Script(setting, lines);
        assertThat(Simulation.run(script, snapshots, null).violations())
                .as(() -> {
                    StringJoiner trace = new StringJoiner("\n");
                    Simulation.run(script, snapshots, trace::add);
                    return trace.toString();
                })
                .isEmpty();
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }

    @Test
    void rescanDoesNotCommitALargeFileOutOfOrder() {
        assertThat(Simulation.run(Routine.COPY.write(193), snapshots, null).violations())
                .isEmpty();
    }

    @Test
    void editIsDetectedAfterARenameDespiteAnUnchangedMtime() {
        acts(700, 1, new UserStep.Open(1, at("~a"), UserStep.Opening.TRUNCATE), 0);
        acts(700, 1, new UserStep.Write(1, 5, 1), 5);
        acts(700, 1, new UserStep.Close(1), 0);
        acts(700, 1, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 19);
        acts(701.324, 1, new UserStep.Sneak(at("a"), 6), 13);
        assertHolds(FINE);
    }

    @Test
    void editIsDetectedEvenIfTheMtimeIsUnchanged() {
        acts(2663.087, 1, new UserStep.Sneak(at("a"), 2), 7);
        acts(2664.092, 3, new UserStep.Open(2, at("~a"), UserStep.Opening.TRUNCATE), 22);
        acts(2664.092, 3, new UserStep.Write(2, 3, 2), 28);
        acts(2664.690, 3, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 8);
        acts(2684.435, 3, new UserStep.Rename(at("a/t"), at("a/b/b/b"), RenameMode.NO_REPLACE), 0);
        assertHolds(new Setting(1116389, 3, 1, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void modeChangeIsKeptWhenAnotherNodeMovesTheFile() {
        acts(700, 4, new UserStep.Open(1, at("a"), UserStep.Opening.APPEND), 11);
        happens(2776.356, new Happening.Deaf(2));
        acts(5160.172, 2, new UserStep.MakeDirectories(at("d")), 7);
        acts(5160.172, 2, new UserStep.ChangeMode(at("a"), 0400), 14);
        acts(5160.172, 1, new UserStep.Rename(at("a"), at("d"), RenameMode.REPLACE), 0);
        assertHolds(SLOW);
    }

    @Test
    void fileCanSwapNamesWithANewDirectory() {
        acts(2571.699, 1, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 6);
        acts(17033.491, 2, new UserStep.Rename(at("c"), at("a"), RenameMode.EXCHANGE), 2);
        acts(17033.491, 3, new UserStep.MakeDirectories(at("c/a")), 0);
        assertHolds(new Setting(12807, 3, 1, false, Long.MAX_VALUE, 200_000_000, false));
    }

    @Test
    void directoryCanBeRenamedToTheFormerPathOfItsSubdirectory() {
        happens(19.727, new Happening.Weather(true));
        acts(700, 2, new UserStep.MakeDirectories(at("c")), 16);
        acts(938.992, 1, new UserStep.MakeDirectories(at("c")), 0);
        happens(1488.472, new Happening.Weather(false));
        happens(2147.640, new Happening.Killed(3, 0));
        happens(2197.640, new Happening.Started(3));
        acts(2300.901, 1, new UserStep.MakeDirectories(at("a")), 0);
        acts(2300.901, 1, new UserStep.Rename(at("c"), at("a/b"), RenameMode.REPLACE), 2);
        acts(2325.400, 1, new UserStep.Rename(at("a"), at("c"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(4712, 3, 1, true, 11, 200_000_000, false));
    }

    @Test
    void atomicallySavedFileIsRepairedAfterAPowerLoss() {
        acts(1015.365, 1, new UserStep.Open(1, at("~a"), UserStep.Opening.TRUNCATE), 0);
        acts(1015.365, 1, new UserStep.Write(1, 1, 1), 0);
        acts(1555.592, 1, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 0);
        happens(2398.877, new Happening.PowerLost(1, 0));
        assertHolds(new Setting(801, 3, 1, false, Long.MAX_VALUE, 200_000_000, true));
    }

    /// The disk reports lost data only once, and the next sync succeeds. If the node trusted that successful
    /// sync, the node would later mistake the damaged file for a local edit.
    @Test
    void fileDamagedByADiskFailureIsNotReplicated() {
        for (int i = 0; i < 9; i++) {
            acts(700 + i, 2, new UserStep.Open(1, at("f" + i), UserStep.Opening.TRUNCATE), 0);
            acts(700 + i, 2, new UserStep.Write(1, 1, 3), 0);
            acts(700 + i, 2, new UserStep.Close(1), 0);
        }
        happens(1500, new Happening.DiskFails(1));
        // This later change makes the node sync its disk again, and that sync succeeds. The node must not
        // conclude that the writes which the disk lost earlier are durable, too.
        acts(80_000, 2, new UserStep.MakeDirectories(at("d")), 0);
        happens(100_000, new Happening.PowerLost(1, 0));
        happens(100_050, new Happening.Started(1));
        assertHolds(new Setting(539, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void newDirectorySurvivesAPowerLossAfterReplacingAFile() {
        acts(700, 2, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 12);
        acts(700, 2, new UserStep.Write(1, 1, 1), 17);
        acts(700, 2, new UserStep.Write(1, 2, 2), 3);
        acts(854.491, 1, new UserStep.MakeDirectories(at("a")), 0);
        happens(1413.740, new Happening.PowerLost(2, 39));
        happens(1463.740, new Happening.Started(2));
        assertHolds(new Setting(2183, 3, 10_000_000, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void nodeChecksForPowerLossDamageBeforeApplyingARemoteRename() {
        acts(700, 2, new UserStep.Open(1, at("~c"), UserStep.Opening.TRUNCATE), 0);
        acts(700.826, 2, new UserStep.Write(1, 1, 2), 0);
        happens(1533.615, new Happening.PowerLost(1, 0));
        acts(2366.301, 2, new UserStep.Rename(at("~c"), at("c"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(1278, 3, 1, true, Long.MAX_VALUE, 200_000_000, true));
    }

    /// A power loss damages a file, and the node repairs it. A second power loss damages the file again, and also
    /// rolls the folder index back to its state before the repair.
    @Test
    void fileDamagedByTwoPowerLossesIsNotReplicated() {
        acts(700, 1, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(700, 1, new UserStep.Write(1, 1, 1), 0);
        acts(700, 1, new UserStep.Close(1), 0);
        happens(1500, new Happening.PowerLost(1, 0));
        happens(1550, new Happening.Started(1));
        happens(4500, new Happening.PowerLost(1, 0));
        happens(4550, new Happening.Started(1));
        assertHolds(new Setting(539, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void damagedFileIsNotReplicatedAfterAnotherNodeChangesItsMtime() {
        happens(1527.656, new Happening.PowerLostEverywhere());
        happens(1577.656, new Happening.Started(1));
        happens(1577.656, new Happening.Started(3));
        acts(3081.629, 1, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 17);
        acts(3081.815, 1, new UserStep.Write(2, 2, 2), 16);
        happens(5828.391, new Happening.PowerLost(3, 3));
        acts(5971.521, 1, new UserStep.Touch(at("a"), 210522569), 0);
        assertHolds(new Setting(503085, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    /// A file `a` is moved into a new directory `a` while node 3 is down. When node 3 catches up, it cannot
    /// create the directory while the file has that name, and cannot move the file without the directory.
    @ParameterizedTest
    @ValueSource(strings = {"a/x", "a/b/x", "a/a"})
    void fileCanMoveIntoANewDirectoryOfTheSameName(String last) {
        acts(700, 1, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(700, 1, new UserStep.Write(1, 1, 1), 0);
        acts(700, 1, new UserStep.Close(1), 0);
        happens(3000, new Happening.Killed(3, 0));
        acts(3100, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(4000, 1, new UserStep.MakeDirectories(at(last).parent()), 0);
        acts(4000, 1, new UserStep.Rename(at("t"), at(last), RenameMode.NO_REPLACE), 0);
        happens(8000, new Happening.Started(3));
        assertHolds(FINE);
    }

    /// A file `a` is moved into a new directory `a`. Each run kills node 3 at a different disk operation while
    /// the node applies this change.
    @Test
    void fileSurvivesACrashWhileMovingIntoASameNamedDirectory() {
        for (int step = 1; step < 60; step++) {
            lines.clear();
            acts(700, 1, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 0);
            acts(700, 1, new UserStep.Write(1, 1, 1), 0);
            acts(700, 1, new UserStep.Close(1), 0);
            happens(3000, new Happening.Killed(3, 0));
            acts(3100, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 0);
            acts(4000, 1, new UserStep.MakeDirectories(at("a")), 0);
            acts(4000, 1, new UserStep.Rename(at("t"), at("a/x"), RenameMode.NO_REPLACE), 0);
            happens(8000, new Happening.Started(3));
            happens(8001, new Happening.Killed(3, step));
            happens(16_000, new Happening.Started(3));
            assertHolds(FINE);
        }
    }

    /// A child of the directory `a` replaces `a` while node 3 is down. When node 3 catches up, it cannot rename
    /// the child while the directory has that name, and cannot remove the directory while the child is inside.
    @ParameterizedTest
    @ValueSource(strings = {"a/x", "a/b/x", "a/a"})
    void fileOrDirectoryCanReplaceItsParentDirectory(String first) {
        for (boolean isDirectory : new boolean[] {false, true}) {
            lines.clear();
            aNodeIsAwayWhile(at(first), isDirectory);
            happens(8000, new Happening.Started(3));
            assertHolds(FINE);
        }
    }

    /// A child of the directory `a` replaces `a`. Each run kills node 3 at a different disk operation while the
    /// node applies this change.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacingADirectoryWithItsOwnChildIsCrashSafe(boolean isDirectory) {
        for (int step = 1; step < 60; step++) {
            lines.clear();
            aNodeIsAwayWhile(at("a/b/x"), isDirectory);
            happens(8000, new Happening.Started(3));
            happens(8001, new Happening.Killed(3, step));
            happens(16_000, new Happening.Started(3));
            assertHolds(FINE);
        }
    }

    /// The directory `a` becomes `a/old` inside a new directory `a`. A program on node 2 saves a file in `a`
    /// while that node is carrying out the move.
    @Test
    void directoryMoveDoesNotLoseAConcurrentlySavedFile() {
        for (int operation = 1; operation < 90; operation += Effort.of(4, 1, 1)) {
            lines.clear();
            acts(700, 1, new UserStep.MakeDirectories(at("a")), 0);
            acts(3000, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 0);
            acts(3000, 1, new UserStep.MakeDirectories(at("a")), 0);
            acts(3000, 1, new UserStep.Rename(at("t"), at("a/old"), RenameMode.NO_REPLACE), 0);
            acts(3049, 2, new UserStep.Open(1, at("a/report"), UserStep.Opening.EXCLUSIVE), operation);
            acts(3049, 2, new UserStep.Write(1, 1, 4500), 1);
            acts(3049, 2, new UserStep.Close(1), 1);
            assertHolds(FINE.withoutRescans());
        }
    }

    private void aNodeIsAwayWhile(RelativePath inner, boolean isDirectory) {
        RelativePath file = isDirectory ? inner.child(Name.of("y")) : inner;
        acts(700, 1, new UserStep.MakeDirectories(file.parent()), 0);
        acts(700, 1, new UserStep.Open(1, file, UserStep.Opening.TRUNCATE), 0);
        acts(700, 1, new UserStep.Write(1, 1, 1), 0);
        acts(700, 1, new UserStep.Close(1), 0);
        happens(3000, new Happening.Killed(3, 0));
        acts(3100, 1, new UserStep.Rename(inner, at("t"), RenameMode.NO_REPLACE), 0);
        acts(4000, 1, new UserStep.RemoveTree(at("a")), 0);
        acts(4000, 1, new UserStep.Rename(at("t"), at("a"), RenameMode.NO_REPLACE), 0);
    }

    @Test
    void nestedDirectoryMovesCreateNoCycleInTheFolderIndex() {
        happens(798.662, new Happening.Deaf(2));
        acts(1555.788, 3, new UserStep.MakeDirectories(at("a/b")), 0);
        acts(3514.895, 2, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 23);
        acts(3543.166, 2, new UserStep.MakeDirectories(at("a/b")), 13);
        acts(3543.166, 2, new UserStep.Rename(at("t"), at("a/b/c"), RenameMode.REPLACE), 0);
        acts(7240.552, 3, new UserStep.RemoveDirectory(at("a/b")), 14);
        assertHolds(new Setting(603315, 3, 1_000_000, false, 4, 2_000_000, true));
    }

    /// Three directory operations wait for each other in a cycle. A new directory needs the current name of a
    /// second directory. The second directory needs the current name of a third directory. The third directory
    /// has to move into the new directory.
    @Test
    void cyclicDirectoryMovesDoNotDeadlock() {
        acts(700, 3, new UserStep.MakeDirectories(at("b")), 0);
        acts(700, 3, new UserStep.MakeDirectories(at("a")), 2);
        happens(1900, new Happening.Killed(3, 0));
        acts(3291.175, 1, new UserStep.Rename(at("b"), at("a"), RenameMode.EXCHANGE), 0);
        acts(4719.178, 2, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        acts(4721.867, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(4721.867, 2, new UserStep.Rename(at("t"), at("a/a"), RenameMode.NO_REPLACE), 0);
        happens(5500, new Happening.Started(3));
        assertHolds(new Setting(602121, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    /// A file is moved to the path of its own parent directory, and no longer exists at its old path. The node
    /// would deadlock if the removal of the directory and the move of the file waited for each other.
    @Test
    void fileCanReplaceItsParentDirectoryWithoutADeadlock() {
        acts(700.622, 2, new UserStep.MakeDirectories(at("a")), 20);
        happens(15294.534, new Happening.CutOff(1));
        acts(15484.658, 1, new UserStep.MakeDirectories(at("a/b")), 0);
        acts(15484.658, 1, new UserStep.Open(6, at("a/b/b"), UserStep.Opening.TRUNCATE), 0);
        acts(15722.080, 1, new UserStep.ChangeMode(at("a"), 0644), 26);
        acts(17111.799, 1, new UserStep.Rename(at("a/b/b"), at("t"), RenameMode.REPLACE), 12);
        acts(17289.639, 1, new UserStep.RemoveTree(at("a")), 2);
        acts(17289.639, 1, new UserStep.Rename(at("t"), at("a"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(1012093, 3, 1_000_000, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void nodesConvergeAfterNestedSwapsOfFilesAndDirectories() {
        acts(866.967, 1, new UserStep.MakeDirectories(at("b/b")), 2);
        acts(866.967, 3, new UserStep.MakeDirectories(at("a")), 25);
        acts(1166.201, 2, new UserStep.Open(2, at("a/a"), UserStep.Opening.EXCLUSIVE), 0);
        acts(4450.979, 2, new UserStep.Rename(at("a"), at("b"), RenameMode.EXCHANGE), 8);
        acts(4454.735, 2, new UserStep.Close(8), 0);
        acts(4455.338, 2, new UserStep.Rename(at("b/a"), at("a"), RenameMode.EXCHANGE), 35);
        acts(4457.763, 2, new UserStep.MakeDirectories(at("a")), 0);
        assertHolds(new Setting(1251751, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void fileIsNotLostDuringConcurrentDirectoryMoves() {
        acts(700, 2, new UserStep.MakeDirectories(at("a/c")), 7);
        happens(2654.566, new Happening.Weather(true));
        happens(3396.271, new Happening.LeaderChanges(1));
        acts(5293.715, 2, new UserStep.Rename(at("a"), at("c"), RenameMode.REPLACE), 3);
        acts(5293.715, 3, new UserStep.Rename(at("a/c"), at("t"), RenameMode.REPLACE), 0);
        acts(5293.715, 1, new UserStep.Open(4, at("~b"), UserStep.Opening.TRUNCATE), 0);
        acts(5293.715, 1, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(5295.067, 1, new UserStep.Open(5, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(5295.067, 1, new UserStep.Write(5, 6, 2), 26);
        acts(5990.846, 1, new UserStep.MakeDirectories(at("c")), 0);
        acts(5990.846, 1, new UserStep.Rename(at("t"), at("c/a"), RenameMode.REPLACE), 0);
        acts(7833.287, 2, new UserStep.Rename(at("c/a"), at("t"), RenameMode.REPLACE), 0);
        acts(7833.287, 2, new UserStep.MakeDirectories(at("c/a")), 0);
        acts(7833.499, 2, new UserStep.Rename(at("t"), at("c/a/a"), RenameMode.NO_REPLACE), 0);
        assertHolds(new Setting(1223109, 4, 1, true, 18, 2_000_000, true));
    }

    @Test
    void movedFileIsReplicatedEvenIfTheOldPathIsIgnored() {
        acts(700, 1, new UserStep.MakeDirectories(at("a")), 8);
        acts(835.491, 2, new UserStep.Open(2, at("a/b"), UserStep.Opening.TRUNCATE), 34);
        happens(1416.255, new Happening.Killed(2, 0));
        acts(1651.815, 3, new UserStep.Rename(at("a"), at("a~"), RenameMode.REPLACE), 0);
        acts(1782.587, 1, new UserStep.SaveRules("a/b\nd\n"), 0);
        acts(1948.645, 2, new UserStep.Write(2, 5, 1), 0);
        assertHolds(new Setting(2354, 3, 1_000_000, true, Long.MAX_VALUE, 2_000_000, true));
    }

    /// With seed 149, a node endlessly retried a change to an entry inside an ignored directory.
    @Test
    void changeInAnIgnoredDirectoryIsNotRetriedForever() {
        Script script =
                ScriptWriter.write(149, BEFORE_GATHERING.withGathering(true).withRules(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug in the recovery from a power loss. A "torn" file is one that the power
    /// loss damaged.
    ///
    /// - 60: At the path of a torn file, the folder index still described a deleted entry.
    /// - 1580, 1881: The node had renamed the file to a conflict copy.
    /// - 4616: A file had its old content again, and had been renamed since.
    /// - 10585, 22411: A torn file was in a directory that had been moved.
    /// - 11334, 20784589: A file had an old content that was not recorded anywhere.
    /// - 20784691: A rename was rolled back, but the stat data still matched the index record.
    /// - 23529: The node stopped checking its files too early, because it forgot an older change notification.
    /// - 20784586: A file was torn, repaired, and torn again by the next power loss.
    /// - 502713, 503085: The mtime of a torn file had been set after the file was recorded.
    /// - 513543, 513973: The index record at the path of a torn file described another entry.
    @ParameterizedTest
    @ValueSource(
            longs = {
                60, 509, 801, 1099, 1278, 1580, 1881, 2183, 2709, 2896, 4616, 10585, 11334, 11879, 13416, 14816, 22411,
                23529, 502713, 503085, 513543, 513973, 20784586, 20784589, 20784691
            })
    void powerLossSimulationsPassWithSeedsThatOnceFailed(long seed) {
        Script script = ScriptWriter.write(seed, BEFORE_GATHERING.withPowerLosses(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug with entries that move into or out of a directory of the same name.
    ///
    /// - 601189, 601259, 603076: A directory replaced its deleted parent directory.
    /// - 603315: A directory was recorded as being inside itself.
    /// - 5001714: A directory with files reappeared while its deletion was in flight.
    /// - 5021235: Two files were recorded at the same path.
    /// - 5028188: Two directories appeared to contain each other.
    @ParameterizedTest
    @ValueSource(longs = {601189, 601259, 603076, 603315, 5001714, 5021235, 5028188})
    void simulationFindsNoViolationsWhenNestedDirectoriesAreMoved(long seed) {
        Script script = ScriptWriter.write(seed, BEFORE_GATHERING.withGathering(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug with power losses and entries that move into or out of a directory of the
    /// same name. A "torn" file is one that the power loss damaged.
    ///
    /// - 620727: A renamed file was back under its old name with its old content. Meanwhile, the new name had
    ///   been created again.
    /// - 622456, 623722: A file in a moved directory had its old content again, with unchanged stat data.
    /// - 623616: Two entries were recorded at the same path.
    /// - 624347: A directory was set aside temporarily, and a program removed the other directory of the move.
    /// - 632836: A torn file had to move into a new directory that needed the file's name.
    /// - 633389, 634561: A torn file had been deleted on another node.
    /// - 622178, 624794: The bugs were in the simulator's [Ledger].
    /// - 631990: A torn file had two hard links.
    /// - 632392: The index record of a torn file was corrected before the damage was found.
    /// - 651263: The entry of a torn file had become a symlink.
    /// - 600677: Another file was mistaken for the torn file.
    @ParameterizedTest
    @ValueSource(
            longs = {
                600677, 620727, 622178, 622456, 623616, 623722, 624347, 624794, 631990, 632392, 632578, 632836, 633389,
                634561, 651263
            })
    void movesIntoAndOutOfSameNamedDirectoriesSurvivePowerLosses(long seed) {
        Script script =
                ScriptWriter.write(seed, BEFORE_GATHERING.withGathering(true).withPowerLosses(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug in the recovery from a power loss.
    ///
    /// - 2760045: At the path of a damaged file, the folder index still described a different file. That file had
    ///   become a conflict copy.
    /// - 2760434: An empty file reappeared after a program had replaced it with a directory.
    @ParameterizedTest
    @ValueSource(longs = {2760045, 2760434})
    void powerLossRegressionSeedsPassWithDefaultOptions(long seed) {
        Script script = ScriptWriter.write(seed, Soak.OPTIONS.withPowerLosses(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug.
    ///
    /// - 100540, 207119: The node moved a directory aside, although it had never read one of the files inside.
    /// - 101788: The node was killed before an atomic exchange, and the old file was renamed while the node was
    ///   down.
    @ParameterizedTest
    @ValueSource(longs = {100540, 207119, 101788})
    void regressionSeedsPassWithDefaultOptions(long seed) {
        Script script = ScriptWriter.write(seed, Soak.OPTIONS);
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    /// Each of these seeds found a bug.
    ///
    /// - 34: Attributes were set on a deleted entry.
    /// - 1918: A file that was saved twice became a single conflict copy, which was moved back and forth.
    /// - 13761: A directory existed twice.
    /// - 7896, 11706: A mode was set on a directory that had just been created.
    @ParameterizedTest
    @ValueSource(longs = {34, 658, 1393, 1918, 4712, 5644, 7346, 7492, 7896, 9348, 11706, 12807, 13761})
    void simulationPassesWithSeedsThatOnceFoundBugs(long seed) {
        Script script = ScriptWriter.write(seed, BEFORE_GATHERING);
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    @Test
    void directorySurvivesBeingRenamedBackAndForth() {
        acts(700, 3, new UserStep.MakeDirectories(at("b")), 0);
        acts(1049.959, 3, new UserStep.MakeDirectories(at("c")), 0);
        acts(2917.846, 5, new UserStep.Rename(at("b"), at("c"), RenameMode.REPLACE), 0);
        acts(2929.104, 5, new UserStep.Rename(at("c"), at("b"), RenameMode.NO_REPLACE), 0);
        assertHolds(new Setting(21722, 5, 1, false, Long.MAX_VALUE, 200_000_000, false).withoutRescans());
    }

    @Test
    void movedDirectoryKeepsItsIdentityAfterAPowerLoss() {
        acts(4190.574, 2, new UserStep.MakeDirectories(at("c")), 0);
        happens(4832.897, new Happening.PowerLost(1, 0));
        acts(5550.298, 3, new UserStep.Open(2, at("c/c"), UserStep.Opening.TRUNCATE), 29);
        acts(7056.859, 3, new UserStep.Write(2, 2, 2), 27);
        acts(7165.890, 1, new UserStep.MakeDirectories(at("b/d/a/c")), 0);
        happens(7274.459, new Happening.Started(1));
        acts(11523.079, 4, new UserStep.Rename(at("c"), at("a"), RenameMode.REPLACE), 0);
        acts(11524.920, 4, new UserStep.Open(7, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(11526.348, 2, new UserStep.Open(8, at("a"), UserStep.Opening.EXCLUSIVE), 23);
        acts(11526.348, 2, new UserStep.Write(8, 14, 2), 0);
        acts(11528.811, 2, new UserStep.Close(8), 0);
        acts(11555.478, 4, new UserStep.Write(7, 12, 1), 0);
        acts(11556.304, 4, new UserStep.Rename(at("c"), at("t"), RenameMode.REPLACE), 5);
        acts(11573.679, 4, new UserStep.MakeDirectories(at("c")), 0);
        acts(11573.679, 4, new UserStep.Rename(at("t"), at("c/c"), RenameMode.REPLACE), 14);
        happens(14517.443, new Happening.PowerLost(3, 42));
        happens(15540.253, new Happening.Started(3));
        assertHolds(new Setting(1310587, 4, 4_000_000, true, Long.MAX_VALUE, 200_000_000, true));
    }

    @Test
    void damagedFileIsNotReplicatedAfterAnotherNodeDeletesItsDirectory() {
        acts(2142.987, 3, new UserStep.MakeDirectories(at("a/a")), 0);
        happens(2445.386, new Happening.PowerLost(1, 0));
        happens(2495.386, new Happening.Started(1));
        acts(3272.361, 3, new UserStep.Open(1, at("a/a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(3300.943, 3, new UserStep.Write(1, 1, 1), 2);
        acts(5389.424, 1, new UserStep.MakeDirectories(at("a/a/a")), 0);
        acts(5390.103, 3, new UserStep.Open(3, at("a/a/~a"), UserStep.Opening.TRUNCATE), 11);
        acts(5391.257, 3, new UserStep.Write(3, 4, 2), 0);
        acts(5391.257, 3, new UserStep.Close(3), 1);
        acts(5391.866, 3, new UserStep.Rename(at("a/a/~a"), at("a/a/a"), RenameMode.REPLACE), 13);
        acts(5411.224, 2, new UserStep.Touch(at("a/a/a"), 3937408675L), 0);
        happens(5524.028, new Happening.PowerLost(2, 18));
        acts(6187.546, 3, new UserStep.RemoveTree(at("a")), 17);
        assertHolds(new Setting(1312536, 3, 1, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void noFileIsDuplicatedWhenAPowerLossUndoesADirectoryRename() {
        acts(700, 2, new UserStep.MakeDirectories(at("b")), 2);
        acts(700, 2, new UserStep.Open(1, at("b/a"), UserStep.Opening.TRUNCATE), 1);
        acts(723.368, 2, new UserStep.Write(1, 1, 1), 17);
        acts(1133.302, 1, new UserStep.MakeDirectories(at("a/a")), 2);
        acts(1133.302, 2, new UserStep.Rename(at("b"), at("a"), RenameMode.NO_REPLACE), 0);
        acts(1150.205, 1, new UserStep.Open(2, at("a/a/b"), UserStep.Opening.TRUNCATE), 4);
        acts(1168.699, 1, new UserStep.Rename(at("a/a/b"), at("t"), RenameMode.REPLACE), 27);
        happens(1179.234, new Happening.PowerLost(1, 18));
        assertHolds(new Setting(1313346, 3, 4_000_000, true, 21, 2_000_000, true));
    }

    @Test
    void damagedFileIsNotReplicatedAfterItSwapsNamesWithAnotherFile() {
        acts(711.344, 1, new UserStep.Open(1, at("c"), UserStep.Opening.APPEND), 5);
        acts(711.344, 1, new UserStep.Write(1, 1, 2), 0);
        acts(876.523, 2, new UserStep.Open(2, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(876.523, 2, new UserStep.Write(2, 2, 1), 1);
        happens(929.093, new Happening.PowerLost(1, 53));
        acts(3497.168, 2, new UserStep.Write(2, 4, 2), 0);
        acts(3879.905, 1, new UserStep.Rename(at("c"), at("b"), RenameMode.EXCHANGE), 15);
        assertHolds(new Setting(711994, 3, 10_000_000, true, 22, 2_000_000, true));
    }

    @Test
    void replacingADirectoryWithItsSubdirectorySurvivesAPowerLoss() {
        acts(700, 3, new UserStep.MakeSymlink(at("a"), "b/a"), 0);
        acts(803.691, 4, new UserStep.RemoveTree(at("a")), 9);
        acts(819.749, 4, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(819.749, 4, new UserStep.Open(2, at("a/a/a"), UserStep.Opening.APPEND), 2);
        acts(819.749, 4, new UserStep.Write(2, 2, 1), 1);
        acts(1260.085, 1, new UserStep.Rename(at("a/a"), at("t"), RenameMode.NO_REPLACE), 1);
        acts(1260.085, 1, new UserStep.RemoveDirectory(at("a")), 0);
        acts(1271.112, 1, new UserStep.Rename(at("t"), at("a"), RenameMode.NO_REPLACE), 0);
        happens(1346.678, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(714799, 5, 1, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void folderIndexStabilizesAfterADirectoryNameConflict() {
        acts(700, 3, new UserStep.MakeDirectories(at("b")), 0);
        acts(700, 2, new UserStep.MakeDirectories(at("a/b")), 0);
        happens(4820.977, new Happening.CutOff(3));
        acts(6324.629, 1, new UserStep.Rename(at("a"), at("b"), RenameMode.REPLACE), 0);
        acts(6325.658, 3, new UserStep.MakeDirectories(at("b/b")), 21);
        assertHolds(new Setting(10392129, 3, 1, true, 21, 200_000_000, true));
    }

    @Test
    void conflictCopyIsReplicatedEvenIfAnIgnoreRuleMatches() {
        acts(700, 3, new UserStep.MakeDirectories(at("a")), 2);
        acts(1060.696, 3, new UserStep.Open(1, at("a/b"), UserStep.Opening.TRUNCATE), 0);
        acts(1061.068, 3, new UserStep.Write(1, 1, 2), 0);
        acts(4802.698, 2, new UserStep.SaveRules("a/b\nd\n"), 0);
        acts(9579.308, 2, new UserStep.Open(6, at("a/b"), UserStep.Opening.TRUNCATE), 0);
        acts(10009.476, 3, new UserStep.SaveRules("/a/*\n!/a/b\n"), 28);
        assertHolds(new Setting(2206312, 3, 1_000_000, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void ignoreRulesAreMatchedAgainstTheNewPathOfAMovedDirectory() {
        acts(3975.618, 3, new UserStep.MakeDirectories(at("a/a/a/a")), 0);
        acts(6610.837, 3, new UserStep.Open(3, at("a/a/a/a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(7399.835, 1, new UserStep.SaveRules("/a/*\n!/a/b\n"), 11);
        acts(9060.448, 3, new UserStep.Rename(at("a/a"), at("t"), RenameMode.REPLACE), 31);
        acts(9060.448, 3, new UserStep.RemoveDirectory(at("a")), 0);
        acts(11553.516, 3, new UserStep.Rename(at("t"), at("a"), RenameMode.NO_REPLACE), 3);
        assertHolds(new Setting(2203290, 3, 4_000_000, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void editedIgnoreFileTakesEffectEvenIfItsTimestampIsUnchanged() {
        acts(1005.037, 2, new UserStep.SaveRules("b/\n"), 26);
        acts(1036.811, 2, new UserStep.SaveRules("b/\n"), 6);
        acts(1056.699, 2, new UserStep.SaveRules("/c\n"), 2);
        acts(1224.858, 2, new UserStep.MakeDirectories(at("b/c")), 0);
        assertHolds(new Setting(2200901, 3, 1_000_000, true, 20, 2_000_000, true));
    }

    @Test
    void movingToAnIgnoredPathCountsAsADeletion() {
        acts(700, 2, new UserStep.MakeDirectories(at("b")), 1);
        acts(701, 2, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(1541.203, 2, new UserStep.Rename(at("b"), at("a/a/b"), RenameMode.NO_REPLACE), 1);
        acts(7910.728, 3, new UserStep.Rename(at("a/a/b"), at("t"), RenameMode.REPLACE), 0);
        acts(7910.728, 3, new UserStep.RemoveTree(at("a")), 25);
        acts(7910.728, 3, new UserStep.Rename(at("t"), at("a"), RenameMode.NO_REPLACE), 7);
        acts(7951.743, 3, new UserStep.SaveRules("a\n"), 0);
        assertHolds(new Setting(2404261, 3, 1, true, 5, 2_000_000, true));
    }

    @Test
    void mtimeChangeIsReplicatedDespiteAConcurrentRemoteChmod() {
        acts(7984.636, 3, new UserStep.Open(9, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(17442.168, 1, new UserStep.Touch(at("b"), 2850678971L), 4);
        acts(17442.168, 5, new UserStep.ChangeMode(at("b"), 0755), 0);
        assertHolds(new Setting(2504591, 5, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void remoteChangeIsRetriedIfAnIgnoredFileOccupiesItsPath() {
        acts(700.883, 4, new UserStep.MakeDirectories(at("a")), 8);
        acts(5165.299, 4, new UserStep.SaveRules("*~\nt\n"), 33);
        happens(7718.119, new Happening.Deaf(4));
        acts(8002.254, 5, new UserStep.SaveRules("/a/*\n!/a/b\n"), 33);
        acts(10156.092, 2, new UserStep.Rename(at("a"), at("a~"), RenameMode.REPLACE), 26);
        acts(10156.092, 2, new UserStep.Open(8, at("a"), UserStep.Opening.EXCLUSIVE), 0);
        assertHolds(new Setting(2443496, 5, 1, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void checkpointWaitsUntilDamagedFilesAreRepaired() {
        acts(700, 5, new UserStep.Open(1, at("c"), UserStep.Opening.EXCLUSIVE), 0);
        acts(700, 3, new UserStep.MakeDirectories(at("c/b")), 0);
        acts(1165.157, 3, new UserStep.Open(2, at("c/b/~a"), UserStep.Opening.TRUNCATE), 0);
        acts(1165.157, 3, new UserStep.Write(2, 2, 2), 4);
        acts(2827.956, 3, new UserStep.Rename(at("c/b/~a"), at("c/b/a"), RenameMode.REPLACE), 4);
        happens(4219.973, new Happening.PowerLostEverywhere());
        happens(4269.973, new Happening.Started(1));
        happens(4269.973, new Happening.Started(2));
        happens(4269.973, new Happening.Started(4));
        happens(5422.448, new Happening.Weather(true));
        acts(8953.405, 4, new UserStep.RemoveTree(at("c")), 0);
        happens(12382.090, new Happening.PowerLost(1, 28));
        happens(12432.090, new Happening.Started(1));
        assertHolds(new Setting(2303084, 5, 10_000_000, true, 6, 200_000_000, true));
    }

    @Test
    void damagedFileIsNotReplicatedAfterItsIgnoreRuleIsRemoved() {
        acts(701.356, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(701.356, 2, new UserStep.Open(2, at("a/a"), UserStep.Opening.TRUNCATE), 15);
        acts(701.356, 2, new UserStep.Write(2, 3, 1), 0);
        happens(4633.817, new Happening.Killed(1, 21));
        happens(4992.169, new Happening.Started(1));
        happens(5206.746, new Happening.PowerLost(1, 0));
        acts(8140.401, 3, new UserStep.SaveRules("/a/*\n!/a/b\n"), 0);
        acts(8184.438, 3, new UserStep.SaveRules("b/\n"), 0);
        assertHolds(new Setting(2304188, 4, 10_000_000, false, 17, 2_000_000, true));
    }

    @Test
    void powerLossLeavesNoCycleInTheFolderIndex() {
        acts(700, 2, new UserStep.MakeDirectories(at("a/a")), 2);
        acts(4241.908, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(4241.908, 1, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(4242.883, 1, new UserStep.Rename(at("t"), at("a/a/a"), RenameMode.REPLACE), 0);
        happens(4274.377, new Happening.PowerLost(1, 18));
        acts(5711.347, 3, new UserStep.SaveRules("*~\nt\n"), 0);
        assertHolds(new Setting(2717566, 3, 10_000_000, false, 9, 2_000_000, true));
    }

    @Test
    void damagedFileIsDetectedAfterASecondPowerLoss() {
        acts(827.012, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(827.012, 1, new UserStep.Rename(at("a"), at("c"), RenameMode.REPLACE), 6);
        acts(827.907, 2, new UserStep.Open(1, at("a/c"), UserStep.Opening.APPEND), 0);
        acts(2314.524, 3, new UserStep.Rename(at("c"), at("c~"), RenameMode.REPLACE), 0);
        acts(2314.524, 3, new UserStep.Open(3, at("c"), UserStep.Opening.EXCLUSIVE), 9);
        acts(2314.524, 3, new UserStep.Write(3, 4, 2), 0);
        acts(2502.940, 3, new UserStep.MakeDirectories(at("b")), 13);
        acts(2502.940, 3, new UserStep.Open(4, at("b/b"), UserStep.Opening.TRUNCATE), 6);
        acts(2502.940, 3, new UserStep.Write(4, 5, 4500), 0);
        acts(3483.073, 1, new UserStep.Open(6, at("c"), UserStep.Opening.TRUNCATE), 19);
        acts(3597.654, 3, new UserStep.Rename(at("c"), at("t"), RenameMode.NO_REPLACE), 0);
        happens(3880.092, new Happening.PowerLost(1, 47));
        happens(3930.092, new Happening.Started(1));
        happens(6686.604, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(2735863, 3, 1, true, Long.MAX_VALUE, 200_000_000, true));
    }

    @Test
    void fileIsTreatedAsDamagedIfAPowerLossUndoesItsWrites() {
        acts(701.823, 2, new UserStep.MakeDirectories(at("a")), 4);
        acts(701.928, 2, new UserStep.Open(1, at("b"), UserStep.Opening.TRUNCATE), 2);
        acts(701.928, 2, new UserStep.Write(1, 1, 1), 0);
        acts(702.190, 2, new UserStep.Write(1, 2, 2), 14);
        acts(702.190, 2, new UserStep.Write(1, 3, 2), 0);
        acts(712.268, 2, new UserStep.Rename(at("b"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(712.268, 2, new UserStep.MakeDirectories(at("b")), 0);
        acts(712.268, 2, new UserStep.Rename(at("t"), at("b/a"), RenameMode.NO_REPLACE), 0);
        acts(1269.179, 2, new UserStep.ChangeMode(at("a"), 0755), 28);
        happens(3445.985, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(2762909, 3, 1_000_000, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void remoteRenameDoesNotSpreadDamagedContent() {
        acts(700, 2, new UserStep.MakeDirectories(at("b")), 0);
        acts(5792.384, 3, new UserStep.Open(6, at("b/b"), UserStep.Opening.TRUNCATE), 0);
        acts(5792.384, 3, new UserStep.Write(6, 7, 1), 0);
        happens(6272.863, new Happening.PowerLost(2, 33));
        happens(6322.863, new Happening.Started(2));
        acts(8154.042, 3, new UserStep.Rename(at("b/b"), at("t"), RenameMode.REPLACE), 0);
        acts(8154.042, 3, new UserStep.RemoveDirectory(at("b")), 8);
        acts(8154.111, 3, new UserStep.Rename(at("t"), at("b"), RenameMode.REPLACE), 20);
        assertHolds(new Setting(2869374, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void powerLossRecoveryAlsoChecksFilesInUnindexedDirectories() {
        acts(3960.173, 3, new UserStep.MakeDirectories(at("a/d")), 0);
        acts(3960.186, 3, new UserStep.Open(1, at("a/d/d"), UserStep.Opening.TRUNCATE), 15);
        acts(3988.410, 3, new UserStep.Close(1), 0);
        acts(4038.138, 3, new UserStep.MakeDirectories(at("d/a")), 0);
        acts(4054.728, 3, new UserStep.Open(3, at("a/c"), UserStep.Opening.TRUNCATE), 0);
        acts(4055.597, 3, new UserStep.Write(3, 3, 2), 20);
        acts(4073.695, 3, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(4098.254, 3, new UserStep.MakeDirectories(at("a/c")), 0);
        acts(4098.254, 3, new UserStep.Rename(at("t"), at("a/c/c"), RenameMode.REPLACE), 1);
        happens(4327.138, new Happening.PowerLost(1, 5));
        acts(4672.705, 2, new UserStep.Rename(at("a"), at("d/a"), RenameMode.EXCHANGE), 0);
        acts(6562.461, 3, new UserStep.Rename(at("d/a/c"), at("b"), RenameMode.REPLACE), 10);
        assertHolds(new Setting(2866121, 3, 1, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void directoryCanBeDeletedDespiteANameConflictInside() {
        acts(700, 2, new UserStep.MakeDirectories(at("d/c")), 17);
        acts(700, 2, new UserStep.Open(1, at("d/c/c"), UserStep.Opening.EXISTING), 0);
        acts(700, 4, new UserStep.MakeDirectories(at("d")), 35);
        acts(700, 4, new UserStep.Open(3, at("d/c"), UserStep.Opening.TRUNCATE), 0);
        acts(700.151, 4, new UserStep.Write(3, 3, 2), 14);
        acts(700.212, 4, new UserStep.Write(3, 4, 2), 0);
        acts(700.212, 4, new UserStep.Write(3, 5, 2), 0);
        acts(726.734, 4, new UserStep.Close(3), 0);
        acts(726.734, 4, new UserStep.Rename(at("d/c"), at("t"), RenameMode.REPLACE), 0);
        acts(1254.597, 4, new UserStep.RemoveTree(at("d")), 0);
        assertHolds(new Setting(9407329, 5, 10_000_000, true, 9, 2_000_000, true));
    }

    @Test
    void replacingADirectoryWithItsSubdirectorySurvivesACrash() {
        acts(700.1724, 1, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(4022.2, 1, new UserStep.Rename(at("a/a"), at("t"), RenameMode.REPLACE), 15);
        acts(6441.9164, 1, new UserStep.Rename(at("t"), at("a"), RenameMode.REPLACE), 8);
        happens(6529.0527, new Happening.Killed(1, 0));
        assertHolds(new Setting(1040411, 3, 1, false, 21, 2_000_000, true));
    }

    @Test
    void newFileIsRecognizedDespiteInodeReuse() {
        acts(700, 3, new UserStep.MakeDirectories(at("a")), 8);
        acts(700, 1, new UserStep.MakeDirectories(at("d/b")), 15);
        acts(2996.5459, 3, new UserStep.Open(1, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(2996.5459, 3, new UserStep.Write(1, 1, 1), 0);
        acts(2996.5459, 3, new UserStep.Write(1, 2, 2), 0);
        acts(2997.1403, 3, new UserStep.Close(1), 6);
        acts(2997.6947, 3, new UserStep.Open(2, at("d/~c"), UserStep.Opening.TRUNCATE), 0);
        acts(2998.3223, 3, new UserStep.Write(2, 3, 1), 1);
        acts(2998.8664, 2, new UserStep.Open(3, at("~c"), UserStep.Opening.TRUNCATE), 36);
        acts(2998.8664, 2, new UserStep.Write(3, 4, 1), 0);
        acts(2998.9343, 2, new UserStep.Close(3), 9);
        acts(2998.9343, 2, new UserStep.Rename(at("~c"), at("c"), RenameMode.REPLACE), 14);
        acts(3000.3287, 3, new UserStep.Rename(at("d"), at("d~"), RenameMode.REPLACE), 0);
        acts(3005.268, 3, new UserStep.Open(5, at("b"), UserStep.Opening.TRUNCATE), 0);
        assertHolds(new Setting(1040811, 3, 10_000_000, true, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void directorySwapIsReplicatedWhileAnotherNodeRecreatesASubdirectory() {
        acts(700, 2, new UserStep.MakeSymlink(at("b"), "b/a"), 0);
        acts(7146.524, 1, new UserStep.MakeDirectories(at("a")), 12);
        acts(7530.058, 2, new UserStep.Rename(at("b"), at("t"), RenameMode.REPLACE), 0);
        acts(7534.042, 2, new UserStep.MakeDirectories(at("b/a")), 0);
        acts(9076.357, 1, new UserStep.Rename(at("t"), at("a/a"), RenameMode.REPLACE), 0);
        happens(11507.090, new Happening.Killed(2, 0));
        acts(12418.450, 3, new UserStep.Rename(at("b"), at("a"), RenameMode.EXCHANGE), 32);
        acts(12443.189, 3, new UserStep.Remove(at("b/a")), 12);
        acts(12983.711, 1, new UserStep.MakeDirectories(at("b/a")), 0);
        assertHolds(new Setting(2011621, 3, 1, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void nodesConvergeWhenASubdirectoryIsRenamedOverItsParent() {
        acts(700, 3, new UserStep.MakeDirectories(at("a/a")), 10);
        acts(700.834, 3, new UserStep.Open(1, at("a/a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(700.834, 3, new UserStep.Write(1, 2, 2), 0);
        acts(847.325, 4, new UserStep.RemoveTree(at("a/a/a")), 0);
        acts(847.516, 1, new UserStep.Open(2, at("a/a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(2015.203, 1, new UserStep.Rename(at("a/a"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(2015.540, 1, new UserStep.Rename(at("t"), at("a"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(2013322, 4, 4_000_000, false, 10, 2_000_000, true));
    }

    @Test
    void quicklyRenamingFilesBackAndForthCausesNoConflictCopy() {
        acts(41923.410, 1, new UserStep.Open(16, at("0000"), UserStep.Opening.TRUNCATE), 0);
        acts(41924.031, 1, new UserStep.Close(16), 0);
        acts(41925.138, 1, new UserStep.Open(17, at("0001"), UserStep.Opening.TRUNCATE), 0);
        acts(41927.563, 1, new UserStep.Close(17), 0);
        acts(42899.130, 1, new UserStep.Rename(at("0001"), at("0002"), RenameMode.REPLACE), 5);
        acts(42900.832, 1, new UserStep.Rename(at("0000"), at("0001"), RenameMode.REPLACE), 0);
        acts(42902.469, 1, new UserStep.Rename(at("0001"), at("0000"), RenameMode.REPLACE), 0);
        acts(42905.021, 1, new UserStep.Rename(at("0002"), at("0001"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(2000661, 3, 4_000_000, false, Long.MAX_VALUE, 2_000_000, true));
    }

    @Test
    void fsyncedFileIsNotConsideredDamagedJustBecauseOfItsMtime() {
        happens(247.253, new Happening.PowerLostEverywhere());
        happens(485.580, new Happening.Started(2));
        happens(485.580, new Happening.Started(3));
        happens(485.580, new Happening.Started(4));
        happens(661.476, new Happening.PowerLost(4, 47));
        acts(700.000, 2, new UserStep.MakeDirectories(at(".#b")), 4);
        acts(715.016, 4, new UserStep.Open(3, at(".~lock.a#"), UserStep.Opening.TRUNCATE), 0);
        acts(715.175, 4, new UserStep.Write(3, 4, 4500), 0);
        acts(715.288, 3, new UserStep.Open(2, at(".#b"), UserStep.Opening.TRUNCATE), 0);
        acts(715.465, 4, new UserStep.Sync(3), 4);
        acts(715.880, 3, new UserStep.Write(2, 3, 4500), 0);
        acts(716.740, 3, new UserStep.Close(2), 0);
        assertHolds(new Setting(102277, 4, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true));
    }

    @Test
    void editThatKeepsTheMtimeSurvivesAPowerLoss() {
        happens(720.480, new Happening.CutOff(4));
        acts(850.366, 2, new UserStep.MakeDirectories(at("c")), 0);
        acts(851.140, 2, new UserStep.Open(1, at("c/b"), UserStep.Opening.EXCLUSIVE), 0);
        acts(1104.628, 2, new UserStep.Write(1, 2, 1), 0);
        happens(1189.459, new Happening.CutOff(2));
        happens(1533.952, new Happening.PowerLost(4, 54));
        happens(1787.867, new Happening.Healed());
        acts(1843.669, 3, new UserStep.MakeDirectories(at("a/b")), 6);
        acts(1843.669, 3, new UserStep.MakeSymlink(at("a/b/b"), "../outside/3"), 11);
        acts(2139.486, 2, new UserStep.Rename(at("c"), at("b"), RenameMode.REPLACE), 0);
        acts(3247.408, 2, new UserStep.Sneak(at("b/b"), 8), 0);
        happens(3267.276, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(102368, 4, 4000000, false, 4, 200000000, true, true, false, false));
    }

    @Test
    void deletedDirectoryDoesNotReappearUnderATemporaryName() {
        acts(700.000, 1, new UserStep.MakeDirectories(at("c/b")), 0);
        acts(700.655, 1, new UserStep.Open(2, at("c/b/c"), UserStep.Opening.TRUNCATE), 0);
        acts(701.984, 3, new UserStep.MakeDirectories(at("a")), 0);
        acts(845.104, 1, new UserStep.Write(2, 3, 1), 2);
        happens(1531.965, new Happening.CutOff(2));
        acts(1654.350, 5, new UserStep.MakeDirectories(at("c/c")), 0);
        acts(1654.511, 5, new UserStep.MakeSymlink(at("c/c/a"), "../outside/10"), 0);
        acts(1733.688, 1, new UserStep.Rename(at("c/b/c"), at("t"), RenameMode.REPLACE), 0);
        acts(1733.688, 1, new UserStep.RemoveTree(at("c")), 0);
        acts(1733.688, 1, new UserStep.Rename(at("t"), at("c"), RenameMode.REPLACE), 0);
        happens(2622.678, new Happening.Killed(2, 0));
        assertHolds(new Setting(103908, 5, 1, true, 18, 2000000, true, true, false, true));
    }

    @Test
    void emptyFileIsRecognizedAsDamagedAfterAPowerLoss() {
        happens(5066.903, new Happening.PowerLostEverywhere());
        acts(7438.046, 2, new UserStep.Open(9000014, at(".a.swp"), UserStep.Opening.APPEND), 0);
        acts(7438.046, 2, new UserStep.Write(9000014, 9000015, 1), 19);
        acts(7438.046, 3, new UserStep.Open(9000016, at(".a.swp"), UserStep.Opening.TRUNCATE), 13);
        happens(8568.082, new Happening.Started(1));
        happens(8568.082, new Happening.Started(2));
        happens(8568.082, new Happening.Started(3));
        happens(11491.370, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(14431, 3, 4000000, false, 17, 200000000, true, true, false, true));
    }

    @Test
    void fileCanReplaceASubdirectoryDuringADirectorySwap() {
        acts(700.000, 3, new UserStep.MakeDirectories(at("b/a")), 0);
        acts(700.000, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(700.338, 2, new UserStep.Open(2, at("a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(709.124, 2, new UserStep.Close(2), 0);
        acts(709.124, 2, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        acts(709.124, 2, new UserStep.MakeDirectories(at("a/b")), 38);
        acts(709.124, 2, new UserStep.Rename(at("t"), at("a/b/a"), RenameMode.REPLACE), 8);
        acts(5231.620, 3, new UserStep.MakeDirectories(at("b/b")), 29);
        happens(7946.933, new Happening.CutOff(1));
        acts(7993.657, 3, new UserStep.RemoveTree(at("a/b/a")), 19);
        acts(7993.657, 3, new UserStep.Open(3, at("a/b/a"), UserStep.Opening.TRUNCATE), 0);
        acts(7993.657, 3, new UserStep.Close(3), 6);
        acts(8082.929, 2, new UserStep.Rename(at("b"), at("a/b"), RenameMode.EXCHANGE), 0);
        assertHolds(new Setting(346765, 3, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    @Test
    void nodesConvergeWhenFilesReplaceNestedDirectories() {
        happens(624.515, new Happening.Deaf(2));
        acts(700.000, 2, new UserStep.MakeDirectories(at(".~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#")), 0);
        acts(1350.781, 1, new UserStep.Open(2, at(".~lock.a#"), UserStep.Opening.TRUNCATE), 0);
        acts(1993.912, 1, new UserStep.Rename(at(".~lock.a#"), at("t"), RenameMode.NO_REPLACE), 11);
        acts(1993.912, 1, new UserStep.MakeDirectories(at(".~lock.a#/.~lock.a#")), 0);
        acts(2015.416, 1, new UserStep.Rename(at("t"), at(".~lock.a#/.~lock.a#/.~lock.a#"), RenameMode.REPLACE), 1);
        acts(
                2262.698,
                2,
                new UserStep.Rename(at(".~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#"), at("t"), RenameMode.NO_REPLACE),
                0);
        acts(2263.435, 2, new UserStep.RemoveTree(at(".~lock.a#/.~lock.a#")), 0);
        acts(2263.435, 2, new UserStep.Rename(at("t"), at(".~lock.a#/.~lock.a#"), RenameMode.REPLACE), 13);
        acts(
                2868.076,
                2,
                new UserStep.Open(
                        1, at(".~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#"), UserStep.Opening.TRUNCATE),
                27);
        acts(
                2868.875,
                2,
                new UserStep.Rename(
                        at(".~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#/.~lock.a#"), at("t"), RenameMode.REPLACE),
                8);
        acts(2868.875, 2, new UserStep.RemoveTree(at(".~lock.a#/.~lock.a#/.~lock.a#")), 0);
        acts(2868.875, 2, new UserStep.Rename(at("t"), at(".~lock.a#/.~lock.a#/.~lock.a#"), RenameMode.NO_REPLACE), 0);
        assertHolds(new Setting(324644, 3, 10000000, true, Long.MAX_VALUE, 200000000, true, true, false, false, false));
    }

    @Test
    void fileIsRestoredAfterAPowerLossDespiteOutdatedLocalMetadata() {
        acts(700.000, 3, new UserStep.MakeDirectories(at("a")), 0);
        acts(700.000, 2, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 20);
        acts(700.000, 2, new UserStep.Write(2, 4, 2), 0);
        acts(700.000, 1, new UserStep.MakeDirectories(at("c/a")), 0);
        acts(701.381, 3, new UserStep.Open(1, at("a/a"), UserStep.Opening.TRUNCATE), 0);
        happens(702.304, new Happening.Syncs(3));
        acts(711.997, 1, new UserStep.Open(3, at("c/~a"), UserStep.Opening.TRUNCATE), 3);
        acts(712.107, 1, new UserStep.Sync(3), 0);
        acts(712.107, 1, new UserStep.Close(3), 0);
        happens(712.107, new Happening.Syncs(2));
        acts(722.335, 3, new UserStep.MakeDirectories(at("c")), 0);
        acts(722.983, 3, new UserStep.Open(4, at("c/~b"), UserStep.Opening.TRUNCATE), 0);
        acts(722.983, 3, new UserStep.Write(4, 8, 2), 10);
        acts(723.400, 3, new UserStep.Close(4), 0);
        acts(723.505, 3, new UserStep.Write(1, 3, 2), 0);
        happens(2683.747, new Happening.PowerLost(1, 50));
        acts(2959.975, 3, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        acts(2959.975, 3, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(2960.500, 3, new UserStep.Rename(at("t"), at("a/a/c"), RenameMode.REPLACE), 0);
        acts(3600.206, 3, new UserStep.Rename(at("c/~b"), at("c/b"), RenameMode.REPLACE), 23);
        happens(3732.991, new Happening.Started(1));
        happens(6546.112, new Happening.PowerLost(1, 11));
        happens(6596.112, new Happening.Started(1));
        assertHolds(new Setting(9209320, 3, 1, true, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void newSymlinkSurvivesAPowerLoss() {
        acts(700.000, 1, new UserStep.Open(1, at("~b"), UserStep.Opening.TRUNCATE), 0);
        acts(700.734, 1, new UserStep.Write(1, 1, 1), 0);
        acts(700.772, 1, new UserStep.Rename(at("~b"), at("b"), RenameMode.REPLACE), 0);
        happens(822.923, new Happening.PowerLost(3, 48));
        happens(872.923, new Happening.Started(3));
        acts(1160.004, 1, new UserStep.RemoveTree(at("b")), 0);
        acts(1160.004, 2, new UserStep.Open(2, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(1160.299, 1, new UserStep.MakeSymlink(at("b"), "b/a"), 0);
        happens(1181.709, new Happening.PowerLost(1, 0));
        assertHolds(new Setting(395589, 3, 4000000, true, 6, 2000000, true, true, false, true, false));
    }

    @Test
    void nodesConvergeAfterConflictingDirectoryRenamesAndAPowerLoss() {
        acts(1263.773, 2, new UserStep.MakeDirectories(at(".#b")), 6);
        acts(3791.308, 3, new UserStep.MakeDirectories(at(".~lock.a#")), 0);
        happens(3822.958, new Happening.CutOff(2));
        acts(4505.012, 2, new UserStep.Rename(at(".~lock.a#"), at("t"), RenameMode.REPLACE), 2);
        acts(4505.214, 2, new UserStep.MakeDirectories(at(".~lock.a#")), 0);
        acts(4505.214, 2, new UserStep.Rename(at("t"), at(".~lock.a#/.#b"), RenameMode.REPLACE), 0);
        acts(4691.627, 4, new UserStep.Rename(at(".#b"), at(".~lock.a#"), RenameMode.REPLACE), 0);
        happens(5303.760, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(391845, 4, 10000000, true, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void fileCanReplaceADirectoryDespiteAPowerLoss() {
        acts(6387.892, 1, new UserStep.MakeDirectories(at("b")), 5);
        acts(6387.892, 3, new UserStep.Open(6, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(6389.659, 3, new UserStep.Rename(at("c"), at("t"), RenameMode.REPLACE), 0);
        acts(6389.844, 3, new UserStep.MakeDirectories(at("c/a")), 0);
        acts(6389.844, 3, new UserStep.Rename(at("t"), at("c/a/b"), RenameMode.NO_REPLACE), 7);
        acts(6835.758, 1, new UserStep.MakeDirectories(at("a/c")), 17);
        acts(6835.758, 1, new UserStep.Rename(at("b"), at("a/c/c"), RenameMode.NO_REPLACE), 31);
        acts(6835.758, 1, new UserStep.Open(8, at("c/a/~b"), UserStep.Opening.TRUNCATE), 0);
        acts(7138.121, 1, new UserStep.Sync(8), 0);
        happens(7167.974, new Happening.PowerLost(1, 0));
        happens(7217.974, new Happening.Started(1));
        acts(7533.903, 1, new UserStep.MakeDirectories(at("b/a/b")), 0);
        acts(7744.333, 3, new UserStep.Open(9, at("b/a/b/b"), UserStep.Opening.TRUNCATE), 0);
        acts(7744.333, 3, new UserStep.Write(9, 16, 4500), 0);
        acts(7985.269, 1, new UserStep.Open(5, at("b/a/b/c"), UserStep.Opening.TRUNCATE), 2);
        acts(8430.287, 3, new UserStep.Rename(at("b/a/b/b"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(8455.418, 3, new UserStep.RemoveDirectory(at("b/a/b")), 0);
        acts(8810.172, 1, new UserStep.RemoveTree(at("a/c")), 10);
        acts(8810.172, 1, new UserStep.Open(13, at("a/c"), UserStep.Opening.TRUNCATE), 4);
        acts(8916.561, 3, new UserStep.Rename(at("t"), at("b/a/b"), RenameMode.REPLACE), 0);
        acts(9458.854, 1, new UserStep.Open(16, at("~c"), UserStep.Opening.TRUNCATE), 0);
        acts(9458.854, 1, new UserStep.Open(17, at("~b"), UserStep.Opening.TRUNCATE), 6);
        acts(9458.854, 1, new UserStep.Write(17, 32, 1), 2);
        acts(9782.063, 1, new UserStep.RemoveTree(at("b/a")), 0);
        acts(9782.632, 1, new UserStep.Rename(at("t"), at("b/a"), RenameMode.NO_REPLACE), 0);
        happens(10027.380, new Happening.PowerLost(1, 59));
        happens(10077.380, new Happening.Started(1));
        assertHolds(new Setting(357963, 3, 10000000, true, Long.MAX_VALUE, 200000000, true, true, false, false, false));
    }

    @Test
    void readOnlyNodeRemovesAConflictingLocalDirectory() {
        acts(1241.998, 3, new UserStep.Open(1, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(1241.998, 3, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(1242.501, 3, new UserStep.Close(2), 17);
        acts(1242.861, 3, new UserStep.Close(1), 0);
        acts(1904.772, 2, new UserStep.Open(9000003, at("a"), UserStep.Opening.APPEND), 6);
        acts(1904.772, 2, new UserStep.Close(9000003), 0);
        acts(1904.772, 3, new UserStep.Open(9000005, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(1920.465, 3, new UserStep.Write(9000005, 9000007, 1), 10);
        acts(2014.522, 1, new UserStep.Rename(at("a"), at("a.1"), RenameMode.REPLACE), 0);
        acts(2014.522, 1, new UserStep.Open(9000013, at("a"), UserStep.Opening.APPEND), 3);
        acts(2170.537, 1, new UserStep.Remove(at("a")), 9);
        acts(2665.028, 3, new UserStep.Close(9000005), 8);
        acts(3017.926, 2, new UserStep.MakeDirectories(at("a/b")), 0);
        acts(3019.562, 2, new UserStep.RemoveTree(at("a")), 15);
        acts(3019.562, 2, new UserStep.Open(7, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(3020.211, 2, new UserStep.Write(7, 12, 2), 22);
        acts(3020.747, 3, new UserStep.MakeDirectories(at("b/b/b")), 6);
        acts(3020.747, 3, new UserStep.Open(8, at("b/b/b/b"), UserStep.Opening.TRUNCATE), 0);
        acts(3216.440, 1, new UserStep.MakeDirectories(at("b/b")), 26);
        acts(3216.440, 1, new UserStep.Open(10, at("b/b/b"), UserStep.Opening.TRUNCATE), 0);
        acts(3217.324, 1, new UserStep.Write(10, 17, 1), 0);
        acts(3218.861, 1, new UserStep.Rename(at("b/b"), at("t"), RenameMode.NO_REPLACE), 7);
        acts(3219.652, 1, new UserStep.MakeDirectories(at("b/b/b")), 6);
        acts(3219.652, 1, new UserStep.Rename(at("t"), at("b/b/b/a"), RenameMode.REPLACE), 0);
        acts(5832.282, 3, new UserStep.Rename(at("b/b/b"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(5832.809, 3, new UserStep.MakeDirectories(at("b/b/b")), 0);
        acts(5836.921, 3, new UserStep.Rename(at("t"), at("b/b/b/a"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(355074, 3, 4000000, true, Long.MAX_VALUE, 200000000, false, false, false, true, true));
    }

    /// Another file or directory takes over the name of a file. A power loss then truncates the file to zero
    /// bytes.
    @Test
    void fileEmptiedByAPowerLossCausesNoSpuriousConflict() {
        acts(700.000, 2, new UserStep.MakeDirectories(at("c")), 14);
        acts(700.000, 2, new UserStep.Open(2, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(700.421, 3, new UserStep.Open(3, at("c"), UserStep.Opening.APPEND), 10);
        acts(701.129, 2, new UserStep.Sync(2), 30);
        acts(701.129, 2, new UserStep.Close(2), 30);
        acts(702.869, 3, new UserStep.Write(3, 3, 2), 0);
        acts(706.681, 3, new UserStep.Close(3), 0);
        acts(1230.190, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(1230.190, 2, new UserStep.Open(4, at("a/b"), UserStep.Opening.TRUNCATE), 2);
        acts(1230.190, 2, new UserStep.RemoveTree(at("c")), 0);
        acts(1230.190, 2, new UserStep.Open(5, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(1230.487, 2, new UserStep.Write(5, 5, 1), 21);
        acts(1230.744, 2, new UserStep.Close(4), 0);
        happens(3312.578, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(302287, 3, 1, false, Long.MAX_VALUE, 200000000, true, true, false, true, true));
    }

    @Test
    void syncCommandWaitsForRenamedFilesAfterAPowerLoss() {
        happens(417.730, new Happening.PowerLost(3, 18));
        happens(467.730, new Happening.Started(3));
        acts(700.000, 1, new UserStep.MakeDirectories(at("a/a")), 21);
        acts(700.000, 3, new UserStep.MakeDirectories(at("a")), 4);
        acts(700.000, 3, new UserStep.Open(1, at("a/~a"), UserStep.Opening.TRUNCATE), 0);
        acts(721.319, 3, new UserStep.MakeDirectories(at("a/a/a")), 29);
        acts(861.522, 1, new UserStep.RemoveTree(at("a/a")), 33);
        happens(873.000, new Happening.Syncs(3));
        happens(923.290, new Happening.Killed(3, 13));
        acts(1110.776, 3, new UserStep.Write(1, 1, 1), 4);
        acts(1119.395, 3, new UserStep.Rename(at("a/~a"), at("a/a"), RenameMode.REPLACE), 0);
        happens(3566.482, new Happening.PowerLost(3, 39));
        happens(3616.482, new Happening.Started(3));
        happens(3630.640, new Happening.Syncs(3));
        assertHolds(new Setting(600517, 3, 1000000, true, 9, 200000000, true, true, false, true, false));
    }

    /// The damaged file contains zeros, but its size and timestamps still match the folder index. When the node
    /// searches the folder index for an intact copy, it therefore finds the damaged file itself.
    @Test
    void silentCorruptionIsNotMistakenForAnEdit() {
        acts(1508.858, 3, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 3);
        acts(1508.858, 3, new UserStep.Write(1, 1, 4500), 19);
        happens(3942.009, new Happening.DiskFails(3));
        assertHolds(new Setting(1133, 3, 1, true, 21, 200000000, true, true, false, true, false));
    }

    @Test
    void powerLossDamageIsNotReplicatedAfterARename() {
        acts(700.000, 1, new UserStep.Open(1, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(933.628, 3, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 2);
        acts(938.757, 3, new UserStep.Close(2), 0);
        acts(963.555, 1, new UserStep.Open(3, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(1102.956, 2, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 4);
        acts(1131.254, 2, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(1131.512, 2, new UserStep.Rename(at("t"), at("a/a/a"), RenameMode.REPLACE), 29);
        acts(1658.593, 1, new UserStep.Write(3, 4, 1), 0);
        acts(1727.542, 1, new UserStep.Close(1), 0);
        happens(4140.368, new Happening.PowerLost(2, 60));
        happens(4190.368, new Happening.Started(2));
        happens(4218.826, new Happening.CutOff(2));
        acts(4641.729, 3, new UserStep.RemoveTree(at("a")), 5);
        acts(4641.729, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        assertHolds(new Setting(100173, 3, 1, false, 4, 2000000, true, true, false, true));
    }

    @Test
    void syncCommandWaitsForAnEditInAMovedDirectory() {
        acts(846.144, 1, new UserStep.MakeDirectories(at("a")), 0);
        acts(846.144, 1, new UserStep.Open(1, at("a/a"), UserStep.Opening.TRUNCATE), 0);
        acts(846.722, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.NO_REPLACE), 12);
        acts(847.604, 1, new UserStep.MakeDirectories(at("a")), 0);
        acts(847.604, 1, new UserStep.Rename(at("t"), at("a/a"), RenameMode.NO_REPLACE), 18);
        acts(3411.275, 1, new UserStep.Write(1, 4, 2), 16);
        acts(3411.275, 1, new UserStep.Close(1), 2);
        acts(3411.868, 1, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 4);
        acts(3412.697, 1, new UserStep.MakeDirectories(at("a")), 4);
        acts(3412.697, 1, new UserStep.Rename(at("t"), at("a/a"), RenameMode.NO_REPLACE), 0);
        happens(7902.706, new Happening.Gathers(1, 746509));
        assertHolds(new Setting(7006254, 3, 1000000, true, Long.MAX_VALUE, 2000000, true, true, false, true));
    }

    /// Only two servers have a copy of the file, because the third server had no free space. One of the two
    /// servers then prunes its history.
    @Test
    void lastCopyOfADeletedFileIsNotPruned() {
        acts(6754.922, 3, new UserStep.Open(8, at("~a"), UserStep.Opening.TRUNCATE), 12);
        acts(6754.922, 3, new UserStep.Write(8, 10, 4500), 0);
        acts(6755.537, 3, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 7);
        happens(6784.486, new Happening.DiskFills(3, 63496));
        acts(8744.715, 1, new UserStep.Open(9000007, at("a"), UserStep.Opening.EXISTING), 2);
        acts(9081.311, 3, new UserStep.Export(at("a"), 9000009, 1), 0);
        happens(9576.372, new Happening.LeaderChanges(1));
        acts(9634.915, 3, new UserStep.Open(9000010, at("a"), UserStep.Opening.APPEND), 0);
        acts(9634.915, 3, new UserStep.Write(9000010, 9000011, 1), 24);
        acts(9649.040, 1, new UserStep.Open(9000012, at("a"), UserStep.Opening.APPEND), 0);
        acts(9649.040, 1, new UserStep.Write(9000012, 9000013, 1), 11);
        happens(9932.185, new Happening.Killed(1, 33));
        happens(9982.185, new Happening.Started(1));
        acts(10017.021, 1, new UserStep.WriteBack(9000007, 9000008), 0);
        acts(10971.821, 1, new UserStep.Open(9, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(10971.821, 1, new UserStep.Write(9, 11, 4500), 7);
        acts(12426.151, 1, new UserStep.Close(9), 0);
        acts(13462.705, 2, new UserStep.RemoveTree(at("a")), 0);
        acts(13732.755, 3, new UserStep.Open(16, at("a"), UserStep.Opening.TRUNCATE), 0);
        happens(13739.122, new Happening.DiskFills(1, 10868));
        acts(15603.196, 3, new UserStep.Write(16, 22, 4500), 0);
        assertHolds(new Setting(601020, 3, 1000000, false, 3, 2000000, true, true, false, true, false));
    }

    /// A file is written on node 2, and then all machines lose power. Before nodes 1 and 3 restart, programs
    /// overwrite their copies of the file, so node 2 must still have the committed version.
    @Test
    void locallyWrittenFileIsFlushedToDiskBeforeItIsCommitted() {
        happens(288.794, new Happening.PowerLost(1, 6));
        acts(325.087, 2, new UserStep.Open(9000004, at("a"), UserStep.Opening.APPEND), 0);
        acts(325.087, 2, new UserStep.Write(9000004, 9000005, 4500), 0);
        acts(325.087, 2, new UserStep.Close(9000004), 4);
        happens(338.794, new Happening.Started(1));
        happens(911.073, new Happening.PowerLostEverywhere());
        acts(943.483, 1, new UserStep.Export(at("a"), 9000011, 1), 0);
        acts(943.483, 3, new UserStep.Open(9000012, at("a"), UserStep.Opening.APPEND), 17);
        acts(943.483, 3, new UserStep.Write(9000012, 9000013, 1), 25);
        happens(961.073, new Happening.Started(1));
        happens(961.073, new Happening.Started(2));
        happens(1161.328, new Happening.Killed(1, 4));
        acts(1661.328, 3, new UserStep.Close(9000012), 0);
        happens(1661.328, new Happening.Started(1));
        happens(1661.328, new Happening.Started(3));
        assertHolds(new Setting(324554, 3, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    @Test
    void readOnlyNodeDoesNotKeepUsingLocallyEditedIgnoreRules() {
        acts(408.704, 3, new UserStep.SaveRules("b/\n"), 38);
        acts(1158.308, 3, new UserStep.MakeDirectories(at("b")), 0);
        assertHolds(new Setting(7009628, 3, 1000000, false, Long.MAX_VALUE, 2000000, true, true, false, true, true));
    }

    /// The power loss removes the file's record from the folder index, and another node has renamed the file in
    /// the meantime.
    @Test
    void powerLossDamageIsNotReplicatedAfterARemoteRename() {
        acts(700.000, 3, new UserStep.Open(1, at("c"), UserStep.Opening.TRUNCATE), 10);
        acts(700.000, 3, new UserStep.Write(1, 1, 1), 0);
        acts(700.000, 3, new UserStep.Close(1), 0);
        acts(1634.668, 3, new UserStep.Open(3, at("c"), UserStep.Opening.APPEND), 30);
        acts(1634.668, 3, new UserStep.Write(3, 7, 4500), 0);
        acts(1634.668, 1, new UserStep.Open(4, at("~b"), UserStep.Opening.TRUNCATE), 0);
        acts(1647.079, 1, new UserStep.Rename(at("~b"), at("b"), RenameMode.REPLACE), 3);
        acts(3553.386, 3, new UserStep.Rename(at("b"), at("c"), RenameMode.EXCHANGE), 0);
        happens(4959.435, new Happening.PowerLostEverywhere());
        // The seed determines which bytes survive the power loss, so the test tries several seeds.
        for (long seed = 7016694; seed < 7016694 + 12 * 40; seed += 12) {
            assertHolds(new Setting(seed, 3, 1000000, false, Long.MAX_VALUE, 2000000, false, false, false, true));
        }
    }

    /// Node 3 has received a version, but cannot write the version to its folder. Meanwhile, programs overwrite
    /// that version on the other two nodes.
    @Test
    void downloadedFileVersionIsKeptWhileTheLocalFileIsOpen() {
        acts(8482.455, 2, new UserStep.MakeDirectories(at("a/a")), 0);
        happens(8482.455, new Happening.Syncs(3));
        happens(9538.512, new Happening.Syncs(2));
        acts(9542.609, 1, new UserStep.Export(at("x.pyc"), 9000004, 4500), 0);
        happens(9542.609, new Happening.Gathers(1, 142415));
        acts(9888.784, 3, new UserStep.Open(9000009, at("x.pyc"), UserStep.Opening.TRUNCATE), 3);
        happens(9957.907, new Happening.Gathers(2, 567143));
        acts(10309.165, 2, new UserStep.Open(9000013, at("x.pyc"), UserStep.Opening.TRUNCATE), 0);
        acts(10477.751, 1, new UserStep.Export(at("x.pyc"), 9000017, 1), 0);
        assertHolds(new Setting(9500620, 3, 1, true, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    /// A program writes to a file at the same time as the node sets the file's mtime. The folder index therefore
    /// records the stat data of the edited file, which hides the edit. Afterwards, the node receives the inotify
    /// event for its own mtime change.
    @Test
    void editIsDetectedEvenIfTheStatDataLooksUnchanged() {
        acts(591.770, 3, new UserStep.SaveRules("a/b\nd\n"), 26);
        acts(2294.353, 3, new UserStep.MakeDirectories(at(".#b/d")), 1);
        acts(2294.353, 3, new UserStep.Open(1, at(".#b/d/.~lock.a#"), UserStep.Opening.TRUNCATE), 36);
        acts(2294.576, 3, new UserStep.Write(1, 1, 1), 8);
        acts(2294.576, 3, new UserStep.Write(1, 2, 1), 10);
        acts(2294.576, 3, new UserStep.Close(1), 15);
        acts(2294.714, 3, new UserStep.Open(2, at("d"), UserStep.Opening.TRUNCATE), 0);
        acts(2294.714, 3, new UserStep.Open(3, at("d"), UserStep.Opening.TRUNCATE), 0);
        acts(2295.369, 3, new UserStep.Write(3, 4, 1), 9);
        acts(2295.369, 3, new UserStep.Close(3), 0);
        acts(2304.352, 3, new UserStep.Write(2, 3, 2), 0);
        acts(2304.352, 3, new UserStep.Close(2), 0);
        acts(2499.061, 1, new UserStep.SaveRules("a/b\nd\n"), 38);
        acts(2536.041, 1, new UserStep.SaveRules("/a/*\n!/a/b\n"), 20);
        acts(3021.779, 2, new UserStep.Touch(at("d"), 0), 0);
        acts(3021.779, 3, new UserStep.Sneak(at("d"), 5), 4);
        assertHolds(new Setting(9618827, 3, 1000000, true, 15, 2000000, false, false, false, true, false));
    }

    /// A node has durably recorded the name of a new file. Another node then renames the file. The first node
    /// applies the rename, but a power loss rolls the rename back on its disk.
    @Test
    void nodesConvergeAfterAPowerLossUndoesAReplicatedRename() {
        acts(721.003, 2, new UserStep.MakeDirectories(at(".#b")), 21);
        acts(721.003, 2, new UserStep.Open(2, at(".#b/.~lock.a#"), UserStep.Opening.TRUNCATE), 16);
        acts(2099.506, 4, new UserStep.Open(9000001, at(".a.swp"), UserStep.Opening.TRUNCATE), 4);
        acts(2099.506, 4, new UserStep.Write(9000001, 9000002, 1), 5);
        acts(2561.009, 4, new UserStep.Open(9000005, at(".a.swp"), UserStep.Opening.TRUNCATE), 0);
        acts(2723.920, 2, new UserStep.Rename(at(".a.swp"), at(".a.swp.1"), RenameMode.REPLACE), 0);
        happens(3023.222, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(9100671, 4, 1000000, true, 5, 200000000, true, true, false, true));
    }

    /// Node 1 deletes a directory that node 3 has moved. The file in that directory remains on node 3, and is
    /// committed again.
    @Test
    void syncCommandWaitsForAFileThatSurvivedAConcurrentDirectoryDeletion() {
        acts(3218.676, 1, new UserStep.MakeDirectories(at("b")), 0);
        acts(3219.115, 1, new UserStep.Open(2, at("b/a"), UserStep.Opening.TRUNCATE), 29);
        acts(4958.480, 3, new UserStep.MakeDirectories(at("a")), 24);
        happens(4964.624, new Happening.Gathers(3, 189256));
        happens(5015.185, new Happening.Gathers(1, 1044474));
        acts(5016.033, 1, new UserStep.Rename(at("b"), at("t"), RenameMode.REPLACE), 19);
        happens(5016.033, new Happening.Gathers(2, 645548));
        acts(5016.131, 1, new UserStep.MakeDirectories(at("b/a")), 11);
        acts(5016.131, 1, new UserStep.Rename(at("t"), at("b/a/b"), RenameMode.REPLACE), 0);
        acts(6800.696, 1, new UserStep.Rename(at("b"), at("a"), RenameMode.EXCHANGE), 0);
        happens(12103.314, new Happening.Killed(3, 55));
        happens(12153.314, new Happening.Started(3));
        acts(12361.992, 3, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        acts(12361.992, 3, new UserStep.MakeDirectories(at("a")), 10);
        acts(12370.426, 3, new UserStep.Rename(at("t"), at("a/b"), RenameMode.NO_REPLACE), 0);
        happens(12444.537, new Happening.CutOff(3));
        acts(12884.065, 3, new UserStep.Open(9000014, at(".a.swp"), UserStep.Opening.APPEND), 24);
        acts(12884.065, 3, new UserStep.Write(9000014, 9000015, 4500), 17);
        happens(13266.497, new Happening.Gathers(3, 339262));
        acts(15744.218, 1, new UserStep.RemoveTree(at("a")), 0);
        assertHolds(new Setting(9715810, 3, 4000000, false, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    /// Node 2 cannot detect open files, because it has no file leases. The node hard-links an old version into
    /// its history, and a program then overwrites that version through a file that is still open.
    @Test
    void oldFileVersionIsDownloadedIfItsLocalCopyWasOverwritten() {
        acts(700.263, 3, new UserStep.MakeDirectories(at("a/a")), 10);
        acts(700.263, 3, new UserStep.MakeSymlink(at("a/a/a"), "b/a/2"), 14);
        acts(1347.117, 4, new UserStep.Rename(at("a/a"), at("a/a.1"), RenameMode.REPLACE), 0);
        acts(1347.117, 4, new UserStep.Open(9000003, at("a/a"), UserStep.Opening.APPEND), 5);
        acts(1347.117, 4, new UserStep.Write(9000003, 9000004, 4500), 5);
        acts(1347.117, 2, new UserStep.Export(at("a/a"), 9000005, 1), 2);
        acts(2003.080, 4, new UserStep.Close(9000003), 3);
        acts(2119.117, 1, new UserStep.Open(9000008, at("a/a"), UserStep.Opening.EXISTING), 0);
        acts(2679.124, 2, new UserStep.Open(9000010, at("a/a"), UserStep.Opening.EXISTING), 0);
        happens(2982.567, new Happening.Gathers(1, 343165));
        acts(3236.461, 1, new UserStep.WriteBack(9000008, 9000009), 0);
        acts(4626.143, 2, new UserStep.WriteBack(9000010, 9000011), 0);
        assertHolds(new Setting(9717275, 4, 1, true, Long.MAX_VALUE, 200000000, true, true, false, false, false));
    }

    /// One node creates a directory at a path to which another node has moved a directory. The new directory
    /// contains a symlink that points to the directory itself.
    @Test
    void symlinkLoopDoesNotDeadlockADirectoryMerge() {
        acts(710.084, 2, new UserStep.MakeDirectories(at("a")), 0);
        acts(710.084, 1, new UserStep.MakeDirectories(at("b")), 0);
        happens(1237.557, new Happening.CutOff(1));
        acts(3213.465, 2, new UserStep.Rename(at("b"), at("a/a"), RenameMode.REPLACE), 21);
        acts(4240.168, 1, new UserStep.MakeDirectories(at("a/a")), 0);
        acts(4240.168, 1, new UserStep.MakeSymlink(at("a/a/a"), "."), 7);
        assertHolds(new Setting(9806738, 3, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    /// A program on a read-only node renames a directory while a file in that directory is still open for
    /// writing.
    @Test
    void eraseCommandWorksAfterARenameOnAReadOnlyNode() {
        acts(1558.756, 1, new UserStep.MakeDirectories(at("c/a")), 18);
        acts(2364.329, 1, new UserStep.MakeDirectories(at("d")), 0);
        acts(7824.986, 2, new UserStep.Open(9000005, at("x.pyc"), UserStep.Opening.APPEND), 0);
        acts(7824.986, 2, new UserStep.Close(9000005), 0);
        acts(13478.326, 2, new UserStep.MakeDirectories(at("c/d")), 0);
        acts(14194.434, 3, new UserStep.Open(12, at("d/a"), UserStep.Opening.TRUNCATE), 8);
        acts(14194.690, 3, new UserStep.Write(12, 22, 1), 0);
        acts(15182.473, 1, new UserStep.Open(15, at("b"), UserStep.Opening.TRUNCATE), 0);
        acts(15182.473, 1, new UserStep.Close(15), 3);
        acts(15182.900, 2, new UserStep.MakeDirectories(at("d/c")), 0);
        acts(16008.565, 3, new UserStep.Rename(at("d"), at("d~"), RenameMode.REPLACE), 0);
        happens(18760.657, new Happening.Erases(1, 6502));
        assertHolds(new Setting(9810577, 3, 1, false, Long.MAX_VALUE, 200000000, true, true, false, true, true));
    }

    /// Programs delete a file on all servers simultaneously. Losing that version is a documented limitation, so
    /// the simulator must not report a violation. One node writes the file again after a power loss, and the
    /// [Ledger] must not count that write as a second copy.
    @Test
    void simultaneousDeletionsAreNotReportedAsDataLoss() {
        happens(593.498, new Happening.PowerLost(1, 53));
        happens(643.498, new Happening.Started(1));
        happens(1918.014, new Happening.Gathers(2, 127211));
        acts(1924.096, 2, new UserStep.Open(6, at("a"), UserStep.Opening.EXCLUSIVE), 16);
        acts(1924.096, 2, new UserStep.Write(6, 12, 2), 0);
        happens(2198.989, new Happening.Gathers(3, 345310));
        happens(3061.575, new Happening.PowerLost(2, 0));
        happens(3111.575, new Happening.Started(2));
        happens(3147.190, new Happening.CutOff(1));
        happens(5893.908, new Happening.Erases(2, 428825));
        acts(6930.772, 2, new UserStep.Remove(at("a")), 0);
        acts(6933.515, 3, new UserStep.Remove(at("a")), 0);
        acts(6933.515, 1, new UserStep.Remove(at("a")), 0);
        assertHolds(new Setting(10201209, 3, 1000000, false, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    /// The memory for local changes is full when the directory is deleted.
    @Test
    void powerLossDoesNotReviveDeletedFilesInARecreatedDirectory() {
        acts(3525.651, 1, new UserStep.MakeDirectories(at("b/c")), 1);
        acts(3525.651, 1, new UserStep.Open(2, at("b/c/a"), UserStep.Opening.TRUNCATE), 0);
        acts(3527.842, 1, new UserStep.MakeDirectories(at("b/b")), 0);
        acts(3527.842, 1, new UserStep.Open(3, at("b/b/b"), UserStep.Opening.TRUNCATE), 16);
        happens(11156.812, new Happening.CutOff(1));
        acts(12264.443, 1, new UserStep.MakeDirectories(at("d")), 12);
        acts(12264.443, 1, new UserStep.Open(4, at("d/c"), UserStep.Opening.TRUNCATE), 24);
        acts(13570.064, 1, new UserStep.Rename(at("d/c"), at("d/t"), RenameMode.NO_REPLACE), 0);
        acts(13570.880, 1, new UserStep.MakeDirectories(at("d/c")), 11);
        acts(19597.798, 1, new UserStep.RemoveTree(at("b")), 0);
        acts(20051.072, 1, new UserStep.MakeDirectories(at("b")), 5);
        happens(65461.880, new Happening.IsFinal(1));
        happens(65461.880, new Happening.PowerLost(1, 0));
        assertHolds(new Setting(9615421, 3, 4000000, false, 11, 2000000, true, true, false, true, false));
    }

    @Test
    void fileEmptiedByAPowerLossIsNotReplicated() {
        acts(700.000, 3, new UserStep.Open(1, at(".~lock.a#"), UserStep.Opening.APPEND), 0);
        acts(711.081, 3, new UserStep.Write(1, 1, 2), 0);
        acts(711.081, 3, new UserStep.Close(1), 3);
        acts(909.345, 4, new UserStep.MakeDirectories(at(".#b")), 12);
        acts(910.190, 4, new UserStep.Rename(at(".#b"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(928.464, 2, new UserStep.Remove(at(".~lock.a#")), 12);
        happens(1372.670, new Happening.PowerLost(4, 26));
        acts(1605.881, 4, new UserStep.MakeDirectories(at(".#b")), 0);
        acts(1605.881, 4, new UserStep.Rename(at("t"), at(".#b/.~lock.a#"), RenameMode.REPLACE), 0);
        happens(2856.899, new Happening.Started(4));
        assertHolds(new Setting(600816, 4, 1, true, 18, 2000000, true, true, false, true, false));
    }

    @Test
    void appendedLineSurvivesAnOverwriteOfTheRenamedFile() {
        acts(3006.118, 2, new UserStep.Open(9000003, at("a"), UserStep.Opening.APPEND), 6);
        acts(3086.849, 2, new UserStep.Close(9000003), 0);
        acts(3528.099, 3, new UserStep.Open(9000007, at("a"), UserStep.Opening.EXISTING), 11);
        acts(3771.567, 1, new UserStep.Open(9000009, at("a"), UserStep.Opening.APPEND), 0);
        acts(3771.567, 1, new UserStep.Write(9000009, 9000010, 1), 6);
        acts(4257.230, 3, new UserStep.Rename(at("a"), at("a~"), RenameMode.REPLACE), 0);
        acts(4262.528, 3, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 7);
        acts(5117.918, 3, new UserStep.WriteBack(9000007, 9000008), 28);
        assertHolds(new Setting(307781, 4, 1, false, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    @Test
    void newFileDoesNotInheritAnAclThroughASymlink() {
        acts(1018.816, 3, new UserStep.Open(5, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(1034.358, 3, new UserStep.Close(5), 0);
        acts(5792.146, 2, new UserStep.ChangeMode(at("a"), 493), 0);
        acts(5792.146, 3, new UserStep.RemoveTree(at("a")), 26);
        acts(5792.146, 3, new UserStep.MakeSymlink(at("a"), "b/a/15"), 0);
        acts(6523.232, 1, new UserStep.Open(11, at("~a"), UserStep.Opening.TRUNCATE), 0);
        acts(6523.512, 1, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 3);
        assertHolds(new Setting(107562, 3, 1000000, true, Long.MAX_VALUE, 2000000, true, true, false, true));
    }

    @Test
    void directorySwapWaitsForANewFile() {
        acts(700.000, 1, new UserStep.MakeDirectories(at("e")), 0);
        acts(700.000, 1, new UserStep.Open(1, at("e/f0"), UserStep.Opening.TRUNCATE), 0);
        acts(700.000, 1, new UserStep.Close(1), 0);
        happens(1221.010, new Happening.CutOff(3));
        acts(3750.000, 1, new UserStep.MakeDirectories(at("e.next")), 0);
        acts(3762.349, 1, new UserStep.Open(45, at("e.next/f0"), UserStep.Opening.TRUNCATE), 0);
        acts(3849.902, 1, new UserStep.Rename(at("e"), at("e.next"), RenameMode.EXCHANGE), 10);
        acts(3876.233, 1, new UserStep.RemoveTree(at("e.next")), 0);
        assertHolds(new Setting(2010246, 3, 4000000, true, Long.MAX_VALUE, 2000000, true, true, false, true));
    }

    @Test
    void emptiedLockFileOfADeletedEntryIsRemoved() {
        acts(964.957096, 2, new UserStep.Open(3, at("~$c.doc"), UserStep.Opening.TRUNCATE), 21);
        acts(982.655403, 2, new UserStep.Write(3, 5, 1), 0);
        acts(1009.011108, 2, new UserStep.Write(3, 6, 4500), 7);
        happens(1009.011109, new Happening.Gathers(4, 97902));
        acts(3023.450877, 1, new UserStep.Remove(at("~$c.doc")), 9);
        happens(3169.799364, new Happening.PowerLostEverywhere());
        assertHolds(new Setting(9809530, 4, 1000000, true, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void emptiedLockFileInADeletedDirectoryIsRemoved() {
        acts(700.000000, 4, new UserStep.MakeDirectories(at("d/.#b")), 0);
        acts(700.535247, 4, new UserStep.Open(1, at("d/.#b/.~lock.a#"), UserStep.Opening.APPEND), 0);
        acts(700.704510, 1, new UserStep.Open(3, at(".#b"), UserStep.Opening.TRUNCATE), 0);
        acts(701.431346, 1, new UserStep.Write(3, 5, 4500), 0);
        acts(724.784685, 1, new UserStep.Close(3), 0);
        acts(2114.340874, 4, new UserStep.Write(1, 1, 2), 1);
        happens(3780.093576, new Happening.PowerLostEverywhere());
        happens(3830.093576, new Happening.Started(1));
        happens(3830.093576, new Happening.Started(2));
        happens(3830.093576, new Happening.Started(3));
        acts(7449.177319, 1, new UserStep.RemoveTree(at("d")), 0);
        assertHolds(new Setting(9813903, 4, 1, false, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void tornLockFileMakesWayForADirectory() {
        happens(249.075535, new Happening.Killed(3, 52));
        acts(700.000000, 1, new UserStep.Open(1, at(".~lock.a#"), UserStep.Opening.APPEND), 0);
        happens(933.956069, new Happening.Started(3));
        acts(1004.383956, 3, new UserStep.MakeDirectories(at(".~lock.a#")), 9);
        acts(1004.383956, 1, new UserStep.Open(4, at(".~lock.a#"), UserStep.Opening.TRUNCATE), 0);
        acts(1004.383956, 1, new UserStep.Write(4, 7, 1), 0);
        acts(1004.383956, 1, new UserStep.Write(4, 8, 2), 6);
        acts(2282.423582, 1, new UserStep.RemoveTree(at(".~lock.a#")), 0);
        acts(2282.423582, 1, new UserStep.Rename(at("t"), at(".~lock.a#"), RenameMode.REPLACE), 0);
        acts(2282.423582, 3, new UserStep.MakeDirectories(at(".~lock.a#/.~lock.a#")), 17);
        acts(2528.662658, 1, new UserStep.SaveRules("/a/*\n!/a/b\n"), 5);
        happens(3523.813642, new Happening.PowerLostEverywhere());
        acts(3573.777471, 3, new UserStep.Write(2, 3, 2), 8);
        assertHolds(new Setting(9818600, 3, 4000000, false, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void tornCopyOfAnOldRevisionIsRepairedDespiteASlowClock() {
        happens(2224.416020, new Happening.TakesImage(1));
        acts(2683.425534, 1, new UserStep.MakeDirectories(at("c")), 0);
        acts(2683.425534, 1, new UserStep.MakeDirectories(at("c/a")), 12);
        acts(2683.425534, 3, new UserStep.MakeDirectories(at("d/d")), 11);
        acts(3085.809280, 2, new UserStep.MakeDirectories(at("c/c")), 13);
        acts(3085.809280, 2, new UserStep.Open(2, at("c/c/b"), UserStep.Opening.TRUNCATE), 1);
        acts(3097.569944, 2, new UserStep.Close(2), 5);
        acts(3772.878127, 2, new UserStep.MakeDirectories(at("a")), 33);
        acts(3772.878127, 2, new UserStep.Open(6, at("b"), UserStep.Opening.EXCLUSIVE), 8);
        acts(3772.953605, 2, new UserStep.Open(5, at("a/b"), UserStep.Opening.APPEND), 0);
        acts(3773.147688, 2, new UserStep.Write(6, 12, 2), 0);
        acts(3773.835854, 2, new UserStep.Close(6), 0);
        acts(3782.322815, 2, new UserStep.Close(5), 19);
        happens(4017.061668, new Happening.RestoresImage(1, true));
        happens(4017.061668, new Happening.ClockSteps(1, -95278914966L));
        happens(4304.592067, new Happening.Started(1));
        happens(5060.929835, new Happening.PowerLost(1, 17));
        happens(5110.929835, new Happening.Started(1));
        assertHolds(new Setting(20000528, 3, 1, false, 11, 2000000, true, true, false, true, false));
    }

    @Test
    void syncCoversAWriteThroughADeletedHardLink() {
        acts(710.684980, 3, new UserStep.Open(1, at("~a"), UserStep.Opening.TRUNCATE), 0);
        acts(710.684980, 3, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 0);
        acts(885.531721, 1, new UserStep.Link(at("a"), at("b")), 2);
        acts(986.391213, 1, new UserStep.Open(6, at("a"), UserStep.Opening.APPEND), 5);
        happens(1727.475783, new Happening.CutOff(2));
        acts(2483.932690, 1, new UserStep.RemoveTree(at("a")), 11);
        acts(3672.154455, 1, new UserStep.Write(6, 7, 1), 15);
        happens(4708.496644, new Happening.Gathers(1, 847650));
        assertHolds(new Setting(9815904, 3, 1000000, true, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void versionThatReturnsWithARestoredDiskIsCopied() {
        acts(720.242061, 1, new UserStep.Open(2, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(720.242061, 1, new UserStep.Write(2, 2, 4500), 7);
        acts(720.242061, 1, new UserStep.Close(2), 2);
        happens(3310.534834, new Happening.TakesImage(2));
        happens(3310.534835, new Happening.Gathers(1, 764176));
        acts(6896.429114, 1, new UserStep.Remove(at("a")), 12);
        acts(6917.694877, 2, new UserStep.RemoveTree(at("a")), 5);
        happens(10123.664416, new Happening.RestoresImage(2, false));
        assertHolds(new Setting(9701319, 3, 1, true, Long.MAX_VALUE, 2000000, false, false, true, true, false));
    }

    @Test
    void versionThatReappearsAfterAPowerLossIsCopied() {
        acts(3984.216312, 2, new UserStep.Open(9000027, at("a"), UserStep.Opening.APPEND), 0);
        acts(3984.216312, 2, new UserStep.Write(9000027, 9000028, 1), 11);
        acts(3984.216312, 2, new UserStep.Close(9000027), 1);
        happens(8649.542395, new Happening.Gathers(1, 41682));
        happens(9323.043134, new Happening.PowerLost(2, 0));
        acts(9981.706578, 1, new UserStep.Open(9000031, at("a"), UserStep.Opening.APPEND), 3);
        acts(9981.706578, 1, new UserStep.Write(9000031, 9000032, 1), 7);
        acts(9981.706578, 3, new UserStep.Open(9000033, at("a"), UserStep.Opening.TRUNCATE), 2);
        acts(10390.941237, 2, new UserStep.Export(at("a"), 9000036, 1), 1);
        assertHolds(new Setting(20000535, 3, 10000000, false, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @ParameterizedTest
    @ValueSource(longs = {9701319, 9713625, 9807379, 9809530, 9813903, 9815904, 9818600, 21002220})
    void seedWithRandomOptionsHasNoViolation(long seed) {
        assertThat(Simulation.run(Soak.withoutStreams(seed), snapshots, null).violations())
                .isEmpty();
    }

    @Test
    void restartedNodePrunesItsHistoryToTheLimit() {
        assertThat(Simulation.run(RewindOracle.script(10300010), snapshots, null)
                        .violations())
                .isEmpty();
    }

    /// The scan pauses while more than 1,024 changes are waiting for their commit.
    @Test
    void directoryThatWasRecreatedWhileTheScanWasPausedStaysEmptyAfterAPowerLoss() {
        acts(700, 1, new UserStep.MakeDirectories(at("d")), 0);
        acts(700, 1, new UserStep.MakeSymlink(at("d/old"), "x"), 0);
        happens(7_000, new Happening.CutOff(1));
        for (int i = 0; i < 1_100; i++) {
            acts(8_000, 1, new UserStep.MakeDirectories(at("many" + i)), 0);
        }
        acts(12_000, 1, new UserStep.RemoveTree(at("d")), 0);
        acts(12_000, 1, new UserStep.MakeDirectories(at("d")), 0);
        happens(90_000, new Happening.IsFinal(1));
        happens(90_000, new Happening.PowerLost(1, 0));
        assertHolds(FINE);
    }

    @Test
    void newFileThatWasMergedWithAnEqualOneIsRepairedAfterAPowerLoss() {
        acts(832.409881, 5, new UserStep.Open(9000001, at("Thumbs.db"), UserStep.Opening.APPEND), 0);
        acts(3205.527383, 5, new UserStep.Open(9000009, at("a"), UserStep.Opening.APPEND), 0);
        acts(3205.527383, 5, new UserStep.Close(9000009), 0);
        happens(3222.176493, new Happening.CutOff(1));
        acts(3478.994743, 3, new UserStep.Open(9000011, at("a"), UserStep.Opening.APPEND), 5);
        acts(3478.994743, 3, new UserStep.Close(9000011), 0);
        acts(3633.117071, 5, new UserStep.MakeDirectories(at("~$c.doc/~$c.doc")), 0);
        acts(3764.016203, 4, new UserStep.Open(9000015, at("a"), UserStep.Opening.APPEND), 13);
        acts(3764.016203, 4, new UserStep.Write(9000015, 9000016, 1), 12);
        acts(3764.016203, 4, new UserStep.Close(9000015), 4);
        happens(3947.018287, new Happening.PowerLost(5, 0));
        assertHolds(new Setting(21001311, 5, 10000000, false, 16, 200000000, true, true, false, true, false));
    }

    @Test
    void syncCoversTheOtherHardLinksOfAnEditedFile() {
        acts(2328.281564, 1, new UserStep.Open(7, at("b"), UserStep.Opening.EXCLUSIVE), 0);
        acts(2329.049956, 1, new UserStep.Close(7), 11);
        acts(2479.518458, 1, new UserStep.Link(at("b"), at("a")), 0);
        acts(2481.395156, 2, new UserStep.MakeDirectories(at("a")), 5);
        acts(2671.831510, 1, new UserStep.Open(10, at("b"), UserStep.Opening.APPEND), 6);
        acts(2671.831510, 1, new UserStep.Write(10, 13, 1), 0);
        acts(2671.831510, 1, new UserStep.Close(10), 15);
        acts(2671.831510, 1, new UserStep.MakeDirectories(at("a")), 0);
        happens(2671.831511, new Happening.Gathers(2, 617895));
        assertHolds(new Setting(21002709, 3, 10000000, true, Long.MAX_VALUE, 2000000, true, true, false, false, false));
    }

    @ParameterizedTest
    @CsvSource({
        "SWAP, 187",
        "SWAP, 355",
        "SWAP, 9814423",
        "REPOSITORY, 9818548",
        "DEPLOYMENT, 20002989",
        "REPOSITORY, 61",
        "REPOSITORY, 157",
        "REPOSITORY, 265",
        "REPOSITORY, 83000289",
        "STORE, 20",
        "STORE, 91",
        "STORE, 191",
        "STORE, 376",
        "STORE, 1271",
        "BULK, 20",
        "BULK, 21"
    })
    void routineHasNoViolation(Routine routine, long seed) {
        assertThat(Simulation.run(routine.write(seed), snapshots, null).violations())
                .isEmpty();
    }

    /// A full disk left an ordered directory without a timer, a halted change of attributes had no reason, and an
    /// unread file lost its scan when the node renamed its directory.
    @ParameterizedTest
    @ValueSource(longs = {22006742, 22006873, 71004694})
    void heldChangeHasAReasonAndIsWoken(long seed) {
        assertThat(Simulation.run(Soak.withAnyOptions(seed), snapshots, null).violations())
                .isEmpty();
    }

    /// The window deferred the missing directories of its files again before a plan had seen them, without end.
    @Test
    void directoriesThatAreLoadedAheadReachAPlan() {
        ScriptWriter.Options options = Soak.OPTIONS.withPowerLosses(true);
        for (Script script : List.of(
                ScriptWriter.withTrees(891619, options),
                ScriptWriter.withTrees(890419, options).withoutRuns())) {
            assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
        }
    }

    @Test
    void syncedTruncationIsAnEditIfThePowerLossUndoesTheNextWrite() {
        Script script = ScriptWriter.write(890017, Soak.OPTIONS.withPowerLosses(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    @Test
    void fileArrivesAfterALongSeriesOfWriteErrors() {
        assertThat(Simulation.run(Soak.withAnyOptions(872225), snapshots, null).violations())
                .isEmpty();
    }

    /// An edit in an ordered directory went ahead of the file that had replaced its data, and a deleted directory
    /// whose name another entry had used was never missed.
    @ParameterizedTest
    @ValueSource(longs = {81000842, 81001920})
    void changesFromJustBeforeAKillAreFoundAndOrdered(long seed) {
        assertThat(Simulation.run(Soak.withAnyOptions(seed), snapshots, null).violations())
                .isEmpty();
    }

    @Test
    void syncCoversAHardLinkThatIsNotCommittedYet() {
        happens(0.000000, new Happening.Syncs(1));
        acts(700.000000, 1, new UserStep.MakeDirectories(at("d/b")), 1);
        acts(6721.094968, 3, new UserStep.Open(1, at("c"), UserStep.Opening.TRUNCATE), 0);
        acts(6721.094968, 3, new UserStep.Write(1, 1, 1), 6);
        acts(6721.094968, 3, new UserStep.Write(1, 2, 2), 0);
        happens(7947.088964, new Happening.Gathers(3, 906255));
        acts(10350.198496, 2, new UserStep.Link(at("c"), at("b")), 0);
        acts(10351.019547, 2, new UserStep.Open(2, at("c"), UserStep.Opening.TRUNCATE), 0);
        happens(10371.380125, new Happening.Gathers(2, 661854));
        assertHolds(new Setting(31002630, 3, 1, false, Long.MAX_VALUE, 2000000, true, true, false, true, false));
    }

    @Test
    void writeJustAfterPlacingIsFoundAlthoughTheFileIsRenamed() {
        happens(0.000000, new Happening.UsesStreams());
        acts(700.000000, 1, new UserStep.MakeDirectories(at("a")), 0);
        acts(700.000000, 1, new UserStep.Touch(at("a/a"), 3740328307L), 0);
        acts(700.143349, 2, new UserStep.MakeDirectories(at("a/a")), 3);
        acts(700.143349, 2, new UserStep.MakeSymlink(at("a/a/a"), "../outside/1"), 14);
        happens(924.618789, new Happening.ClockSteps(3, 940282585));
        acts(1064.289227, 1, new UserStep.Rename(at("a"), at("a~"), RenameMode.REPLACE), 33);
        acts(1064.289227, 3, new UserStep.Rename(at("a"), at("a"), RenameMode.REPLACE), 0);
        acts(1065.196116, 1, new UserStep.Open(2, at("a"), UserStep.Opening.EXCLUSIVE), 25);
        acts(1065.196116, 1, new UserStep.Write(2, 4, 1), 0);
        acts(1840.622998, 3, new UserStep.MakeDirectories(at("a")), 0);
        acts(1840.622998, 3, new UserStep.Remove(at("a/a")), 0);
        acts(1840.622998, 3, new UserStep.Open(5, at("a"), UserStep.Opening.TRUNCATE), 22);
        acts(1840.622998, 3, new UserStep.Write(5, 7, 2), 4);
        acts(1840.622998, 3, new UserStep.MakeDirectories(at("a")), 0);
        acts(1841.255491, 3, new UserStep.Write(5, 8, 4500), 0);
        acts(1842.365222, 3, new UserStep.Open(6, at("a"), UserStep.Opening.TRUNCATE), 0);
        acts(1842.365222, 3, new UserStep.Write(6, 11, 1), 2);
        acts(1842.365222, 3, new UserStep.Write(6, 12, 1), 22);
        acts(1842.365222, 3, new UserStep.Rename(at("a"), at("t"), RenameMode.REPLACE), 0);
        acts(1843.342093, 2, new UserStep.Sneak(at("a"), 13), 17);
        acts(1954.683634, 3, new UserStep.Write(5, 9, 1), 34);
        assertHolds(new Setting(53007131, 3, 10000000, false, 17, 2000000, true, true, false, true, false));
    }

    @Test
    void pointerIsNotDeletedWhileItsNextVersionIsUnread() {
        assertThat(Simulation.run(Soak.withAnyOptions(53002439), snapshots, null)
                        .violations())
                .isEmpty();
    }

    @Test
    void tornFileIsRecognizedAlthoughAnotherNodeHasChangedItsMtime() {
        assertThat(Simulation.run(Soak.withAnyOptions(4204705).withoutRuns(), snapshots, null)
                        .violations())
                .isEmpty();
    }

    @Test
    void fileThatIsFoundAboveAScannedPathIsRead() {
        happens(346.558, new Happening.LeaderChanges(1));
        acts(700.000, 3, new UserStep.MakeDirectories(at("b/a")), 0);
        acts(700.000, 3, new UserStep.MakeSymlink(at("b/a/a"), "/outside/a"), 0);
        acts(701.399, 2, new UserStep.MakeDirectories(at("b")), 23);
        acts(701.735, 2, new UserStep.Remove(at("b/b")), 0);
        acts(742.725, 2, new UserStep.Open(1, at("~a"), UserStep.Opening.TRUNCATE), 18);
        acts(742.725, 2, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 0);
        acts(742.725, 1, new UserStep.Rename(at("a"), at("b/a"), RenameMode.EXCHANGE), 19);
        happens(753.084, new Happening.Deaf(1));
        assertHolds(new Setting(4502133, 3, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true, false));
    }

    @ParameterizedTest
    @ValueSource(longs = {4603995, 4604763})
    void treeThatIsDeletedJustAfterAnotherOneGetsAPlan(long seed) {
        assertThat(Simulation.run(Soak.script(seed), snapshots, null).violations())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {5103379, 5103463})
    void postponedDeletionThatARunHasResumedGetsAPlan(long seed) {
        assertThat(Simulation.run(Soak.script(seed), snapshots, null).violations())
                .isEmpty();
    }

    @Test
    void deletedTreeThatAPlanHasSkippedGetsALaterPlan() {
        Script script = ScriptWriter.withTrees(5400919, Soak.OPTIONS.withPowerLosses(true));
        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }

    @Test
    void entryWhoseReplacementWasLostIsNotWrittenTwice() {
        assertThat(Simulation.run(Soak.withAnyOptions(5300587).withoutRuns(), snapshots, null)
                        .violations())
                .isEmpty();
    }

    @Test
    void symlinkThatMovesBelowItsNewTargetDoesNotWaitForItself() {
        assertThat(Simulation.run(Soak.withAnyOptionsOrUpgrade(4820776), snapshots, null)
                        .violations())
                .isEmpty();
    }
}
