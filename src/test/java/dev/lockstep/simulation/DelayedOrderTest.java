package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the order of changes that were made while their node was disconnected or stopped.
final class DelayedOrderTest {
    /// The slot of a log that stays open, and the token of its first write.
    private static final int LOG = 1_000;

    @TempDir
    private Path snapshots;

    /// The first two saves of the playlist have waited for more than 2 s when the network heals, but the last has not.
    @ParameterizedTest
    @ValueSource(strings = {"live/segment", "elsewhere/segment"})
    void fileThatIsSavedAgainWhileItWaitsDoesNotOvertakeARecentFile(String segment) {
        Scenario scenario = new Scenario()
                .judgedAs(Routine.COPY)
                .makeDirectories(1, "live")
                .makeDirectories(1, "elsewhere")
                .save(1, "live/playlist")
                .pause(1_000)
                .then(new Happening.CutOff(1))
                .save(1, "live/first", Scenario.LARGE)
                .save(1, "live/playlist")
                .pause(100)
                .save(1, "live/playlist")
                .pause(1_700)
                .save(1, segment, Scenario.LARGE)
                .save(1, "live/playlist")
                .pause(400)
                .then(new Happening.Healed())
                .pause(5_000);

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The node cannot copy the large object, because the other servers cannot write it.
    @Test
    void newFileFromDowntimeIsCommittedTogetherWithALaterEdit() {
        Scenario scenario = repositoryWhoseNodeIsStopped()
                .save(1, "app.git/refs/main")
                .save(1, "app.git/packed-refs")
                .save(1, "app.git/objects/large", Scenario.LARGE)
                .save(1, "app.git/refs/main")
                .pause(3_000)
                .then(new Happening.WritesFail(2, 32 << 10))
                .then(new Happening.WritesFail(3, 32 << 10))
                .then(new Happening.Started(1))
                .pause(6_000)
                .then(new Happening.Healed());

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The changes do not fit into one batch, so the pack goes ahead. The other changes have to follow at once.
    @Test
    void recentlyClosedFilesDoNotStallAnOrderedDirectoryAfterARestart() {
        Scenario scenario = repositoryWhoseNodeIsStopped()
                .withLittleMemory()
                .save(1, "app.git/refs/main")
                .save(1, "app.git/objects/pack")
                .pause(3_000);
        for (int number = 0; number < 20; number++) {
            scenario.save(1, "app.git/objects/recent" + number);
        }
        scenario.save(1, "app.git/refs/main")
                .pause(500)
                .then(new Happening.Started(1))
                .pause(5_000);

        assertThat(scenario.run(snapshots).violations()).isEmpty();
    }

    /// The batch does not fit into memory. The log is closed last, so it is still unread when the batch is split.
    @Test
    void pointerInASplitBatchWaitsForALogThatIsStillQueued() {
        Scenario scenario = storeWhoseNodeIsCutOff(0)
                .then(1, new UserStep.Write(LOG, LOG + 1, 1))
                .save(1, "db/CURRENT.lock")
                .then(1, new UserStep.Rename(at("db/CURRENT.lock"), at("db/CURRENT"), RenameMode.REPLACE));
        for (int number = 0; number < 30; number++) {
            scenario.save(1, "db/table" + number);
        }

        assertThat(closeLogAndHeal(scenario).run(snapshots).violations()).isEmpty();
    }

    /// The edits leave no memory for reading the log, so they cannot wait for it.
    @Test
    void editsThatFillTheMemoryDoNotWaitForAQueuedLogIndefinitely() {
        Scenario scenario = storeWhoseNodeIsCutOff(30)
                .then(1, new UserStep.Write(LOG, LOG + 1, 1))
                .then(1, new UserStep.Rename(at("db/index0"), at("db/renamed"), RenameMode.REPLACE));
        for (int number = 1; number < 30; number++) {
            scenario.save(1, "db/index" + number);
        }

        assertThat(closeLogAndHeal(scenario).run(snapshots).violations()).isEmpty();
    }

    /// The last write to the log is read, but cannot be committed. The node therefore does not read the log again.
    private static Scenario storeWhoseNodeIsCutOff(int indexFiles) {
        Scenario scenario = new Scenario()
                .judgedAs(Routine.STORE)
                .withLittleMemory()
                .makeDirectories(1, "db")
                .save(1, "db/LOCK")
                .save(1, "db/CURRENT.lock")
                .then(1, new UserStep.Rename(at("db/CURRENT.lock"), at("db/CURRENT"), RenameMode.REPLACE));
        for (int number = 0; number < indexFiles; number++) {
            scenario.save(1, "db/index" + number);
        }
        return scenario.pause(3_000)
                .then(new Happening.CutOff(1))
                .then(1, new UserStep.Open(LOG, at("db/log"), UserStep.Opening.APPEND))
                .then(1, new UserStep.Write(LOG, LOG, Scenario.LARGE))
                .pause(3_000);
    }

    private static Scenario closeLogAndHeal(Scenario scenario) {
        return scenario.pause(100)
                .then(1, new UserStep.Close(LOG))
                .pause(100)
                .then(new Happening.Healed())
                .pause(20_000);
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }

    private static Scenario repositoryWhoseNodeIsStopped() {
        return new Scenario()
                .judgedAs(Routine.REPOSITORY)
                .makeDirectories(1, "app.git/objects")
                .makeDirectories(1, "app.git/refs")
                .save(1, "app.git/HEAD")
                .save(1, "app.git/refs/main")
                .pause(1_000)
                .then(new Happening.Killed(1, 0));
    }
}
