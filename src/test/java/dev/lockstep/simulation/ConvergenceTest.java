package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a node finishes its work by itself after a fault or a race, without being restarted.
final class ConvergenceTest {
    @TempDir
    private Path snapshots;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newFileIsCommittedPromptlyAfterItsCloseEventWasLost(boolean hasLeases) {
        Scenario scenario = (hasLeases ? new Scenario() : new Scenario().withoutLeases())
                .write(1, "upload", 1)
                .pause(1_000)
                .then(new Happening.Deaf(1))
                .close(1)
                .then(new Happening.Hears(1, true))
                .pause(10_000)
                .save(1, "upload");

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The file loses its name before it would be replicated for having been idle.
    @Test
    void periodicScanCommitsANewFileWhoseCloseEventWasLostUnnoticed() {
        Scenario scenario = new Scenario()
                .pause(9_000)
                .write(1, "upload", 1)
                .pause(1_000)
                .then(new Happening.Deaf(1))
                .close(1)
                .then(new Happening.Hears(1, false))
                .pause(10_000)
                .then(new Happening.Killed(1, 0))
                .then(1, new UserStep.Rename(at("upload"), at("later"), RenameMode.REPLACE));

        assertThat(scenario.committedPaths(snapshots)).contains(at("upload"));
    }

    @Test
    void lostEventsDoNotPublishAFileThatIsStillOpen() {
        Scenario scenario = new Scenario()
                .write(1, "upload", 1)
                .pause(1_000)
                .then(new Happening.Deaf(1))
                .makeDirectories(1, "other")
                .then(new Happening.Hears(1, true))
                .pause(17_000)
                .then(1, new UserStep.Remove(at("upload")));

        assertThat(scenario.committedPaths(snapshots)).containsExactly(at("other"));
    }

    /// The directory holds only ignored files under its new name, so the node could reuse it for the new entry.
    @Test
    void directoryThatWasRenamedOutOfReplicationIsDeletedBeforeItIsReused() {
        Scenario scenario = new Scenario()
                .then(1, new UserStep.SaveRules("/cache/*\n"))
                .makeDirectories(1, "work/sub")
                .save(1, "work/sub/file")
                .pause(1_000)
                .then(new Happening.Killed(2, 0))
                .then(2, new UserStep.Rename(at("work"), at("cache"), RenameMode.REPLACE))
                .makeDirectories(1, "cache")
                .pause(1_000)
                .then(new Happening.Started(2));

        Simulation.Ending ending = scenario.run(snapshots);

        assertThat(ending.violations()).isEmpty();
        assertThat(ending.paths()).containsExactly(at(".lockstepignore"), at("cache"));
    }

    /// Node 3 cannot write `site/cache`, because it has an ignored file at that path. The old directory ends up
    /// beside or inside the new one.
    @ParameterizedTest
    @ValueSource(strings = {"old", "site/old"})
    void entryThatCannotBeWrittenDoesNotDelayTheReplacementOfItsDirectory(String newPath) {
        Scenario scenario = new Scenario()
                .makeDirectories(1, "site")
                .pause(1_000)
                .then(new Happening.Killed(3, 0))
                .makeDirectories(1, "site/cache")
                .save(1, "site/cache/page")
                .pause(1_000)
                .then(3, new UserStep.SaveRules("/site/cache\n"))
                .save(3, "site/cache")
                .then(new Happening.Started(3))
                .pause(3_000)
                .then(1, new UserStep.Rename(at("site"), at("aside"), RenameMode.REPLACE))
                .makeDirectories(1, "site")
                .then(1, new UserStep.Rename(at("aside"), at(newPath), RenameMode.REPLACE));

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The hard link forces the node to copy the old version to the history, instead of renaming it.
    @ParameterizedTest
    @ValueSource(ints = {Scenario.LARGE, 140_000})
    void replacedFileReachesTheHistoryOnceTheDiskAcceptsWritesAgain(int lines) {
        Scenario scenario = new Scenario()
                .save(1, "report", lines)
                .pause(1_000)
                .then(2, new UserStep.Link(at("report"), at("link")))
                .pause(1_000)
                .then(new Happening.WritesFail(2, 32 << 10))
                .then(1, new UserStep.Remove(at("report")))
                .pause(1_000)
                .then(new Happening.WritesFail(2, Long.MAX_VALUE));

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The node cannot tell this deletion from a lost disk, so it waits until the oracle confirms it.
    @Test
    void folderThatWasEmptiedDuringDowntimeConvergesOnceTheDeletionsAreConfirmed() {
        Scenario scenario = new Scenario().makeDirectories(1, "tree");
        for (int number = 0; number < 120; number++) {
            scenario.save(1, "tree/file" + number);
        }
        scenario.pause(2_000)
                .then(new Happening.Killed(1, 0))
                .then(1, new UserStep.RemoveTree(at("tree")))
                .then(new Happening.Started(1));
        List<String> trace = new ArrayList<>();

        Simulation.Ending ending = scenario.run(snapshots, trace::add);

        assertThat(trace).anyMatch(line -> line.contains("node 1 is halted"));
        assertThat(ending.violations()).isEmpty();
        assertThat(ending.paths()).isEmpty();
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }
}
