package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the order of changes that were made while their node was disconnected or stopped.
final class DelayedOrderTest {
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
