package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests folders that are mount points, in which programs delete the node's private directory.
final class MountedFoldersTest {
    /// The number of lines of a file that is too large to travel in the Raft log.
    private static final int LARGE = 4_500;

    private final List<Script.Line> lines = new ArrayList<>();

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void deletionOnAllServersCostsNoVersion() {
        savesVersions(UserStep.Opening.TRUNCATE);
        deletesOnAllServers();

        assertThat(holdersOfFirstVersion()).isGreaterThan(1);
    }

    @Test
    void deletionOnAllServersCostsNoVersionOfAGrowingFile() {
        savesVersions(UserStep.Opening.APPEND);
        deletesOnAllServers();

        assertThat(played().violations()).isEmpty();
    }

    @Test
    void deletionWhileTheNodesAreDownCostsNoVersion() {
        savesVersions(UserStep.Opening.TRUNCATE);
        for (int machine = 1; machine <= 3; machine++) {
            happens(89_000, new Happening.Killed(machine, 0));
            happens(91_000, new Happening.Started(machine));
        }
        deletesOnAllServers();

        assertThat(holdersOfFirstVersion()).isGreaterThan(1);
    }

    /// Server 1 has overwritten its own copies, so only the two other servers have the old versions.
    @Test
    void versionsThatAreMissingOnOneServerAreFetchedAgain() {
        savesVersions(UserStep.Opening.TRUNCATE);
        happens(90_000, new Happening.DeletesHistory(2, true));
        happens(100_000, new Happening.DeletesHistory(3, true));
        happens(110_000, new Happening.Healed());

        assertThat(holdersOfFirstVersion()).isGreaterThan(1);
    }

    private void deletesOnAllServers() {
        for (int machine = 1; machine <= 3; machine++) {
            happens(90_000, new Happening.DeletesHistory(machine, false));
        }
    }

    /// Saves and confirms four versions, and then replaces the file. The oracle requires every confirmed version
    /// on a majority of the servers.
    private void savesVersions(UserStep.Opening opening) {
        happens(0, new Happening.MountsFolders());
        for (int version = 1; version <= 5; version++) {
            boolean isNew = version == 1 || version == 5;
            for (UserStep step : List.of(
                    new UserStep.Open(1, RelativePath.of("app"), isNew ? UserStep.Opening.TRUNCATE : opening),
                    new UserStep.Write(1, version, LARGE),
                    new UserStep.Close(1))) {
                happens(4_000L * version, new Happening.Acts(1, step, 0));
            }
            happens(4_000L * version + 1_000, new Happening.Syncs(1));
        }
    }

    private Simulation played() {
        Setting setting = new Setting(1, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
        return Simulation.played(new Script(setting, List.of()).with(lines), snapshots, null);
    }

    private long holdersOfFirstVersion() {
        Simulation simulation = played();
        assertThat(simulation.violations()).isEmpty();
        return simulation.machines().stream()
                .filter(machine -> {
                    List<String> texts = new ArrayList<>();
                    Oracle.eachFile(
                            machine.state(),
                            RelativePath.ROOT,
                            (_, inode) -> texts.add(Ledger.text(Bytes.wrap(inode.bytes))));
                    return texts.stream().anyMatch(text -> text.startsWith("0000001|"));
                })
                .count();
    }

    private void happens(long atMillis, Happening happening) {
        lines.add(new Script.Line(Duration.ofMillis(atMillis).toNanos(), happening));
    }
}
