package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.folder.RenameMode;
import dev.lockstep.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The failures that `docs/inside/simulation.md` lists, each as its shortest script.
/// One that is mended moves to [FoundBySimulationTest].
final class KnownFailuresTest {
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

    private void assertShows(Setting setting, String violation) {
        assertThat(Simulation.run(new Script(setting, lines), snapshots, null).violations())
                .isNotEmpty()
                .allMatch(one -> one.matches(violation));
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }

    @Test
    void emptiedFileIsReplicated() {
        acts(700.000, 3, new UserStep.Open(1, at(".~lock.a#"), Opening.APPEND), 0);
        acts(711.081, 3, new UserStep.Write(1, 1, 2), 0);
        acts(711.081, 3, new UserStep.Close(1), 3);
        acts(909.345, 4, new UserStep.MakeDirectories(at(".#b")), 12);
        acts(910.190, 4, new UserStep.Rename(at(".#b"), at("t"), RenameMode.NO_REPLACE), 0);
        acts(928.464, 2, new UserStep.Remove(at(".~lock.a#")), 12);
        happens(1372.670, new Happening.PowerLost(4, 26));
        acts(1605.881, 4, new UserStep.MakeDirectories(at(".#b")), 0);
        acts(1605.881, 4, new UserStep.Rename(at("t"), at(".#b/.~lock.a#"), RenameMode.REPLACE), 0);
        happens(2856.899, new Happening.Started(4));
        assertShows(
                new Setting(600816, 4, 1, true, 18, 2000000, true, true, false, true, false),
                "node 4 proposes damage as an edit: .*sizeBytes=0.*");
    }

    @Test
    void lastCopyOfADeletedFileIsPruned() {
        acts(6754.922, 3, new UserStep.Open(8, at("~a"), Opening.TRUNCATE), 12);
        acts(6754.922, 3, new UserStep.Write(8, 10, 4500), 0);
        acts(6755.537, 3, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 7);
        happens(6784.486, new Happening.DiskFills(3, 63496));
        acts(8744.715, 1, new UserStep.Open(9000007, at("a"), Opening.EXISTING), 2);
        acts(9081.311, 3, new UserStep.Export(at("a"), 9000009, 1), 0);
        happens(9576.372, new Happening.LeaderChanges(1));
        acts(9634.915, 3, new UserStep.Open(9000010, at("a"), Opening.APPEND), 0);
        acts(9634.915, 3, new UserStep.Write(9000010, 9000011, 1), 24);
        acts(9649.040, 1, new UserStep.Open(9000012, at("a"), Opening.APPEND), 0);
        acts(9649.040, 1, new UserStep.Write(9000012, 9000013, 1), 11);
        happens(9932.185, new Happening.Killed(1, 33));
        happens(9982.185, new Happening.Started(1));
        acts(10017.021, 1, new UserStep.WriteBack(9000007, 9000008), 0);
        acts(10971.821, 1, new UserStep.Open(9, at("a"), Opening.TRUNCATE), 0);
        acts(10971.821, 1, new UserStep.Write(9, 11, 4500), 7);
        acts(12426.151, 1, new UserStep.Close(9), 0);
        acts(13462.705, 2, new UserStep.RemoveTree(at("a")), 0);
        acts(13732.755, 3, new UserStep.Open(16, at("a"), Opening.TRUNCATE), 0);
        happens(13739.122, new Happening.DiskFills(1, 10868));
        acts(15603.196, 3, new UserStep.Write(16, 22, 4500), 0);
        assertShows(new Setting(601020, 3, 1000000, false, 3, 2000000, true, true, false, true, false), "lost: .*");
    }

    /// The file is renamed as an editor's backup while a program has it open, and so becomes a new entry.
    @Test
    void appendedLineIsOnlyInTheHistory() {
        acts(3006.118, 2, new UserStep.Open(9000003, at("a"), Opening.APPEND), 6);
        acts(3086.849, 2, new UserStep.Close(9000003), 0);
        acts(3528.099, 3, new UserStep.Open(9000007, at("a"), Opening.EXISTING), 11);
        acts(3771.567, 1, new UserStep.Open(9000009, at("a"), Opening.APPEND), 0);
        acts(3771.567, 1, new UserStep.Write(9000009, 9000010, 1), 6);
        acts(4257.230, 3, new UserStep.Rename(at("a"), at("a~"), RenameMode.REPLACE), 0);
        acts(4262.528, 3, new UserStep.Open(2, at("a"), Opening.TRUNCATE), 7);
        acts(5117.918, 3, new UserStep.WriteBack(9000007, 9000008), 28);
        assertShows(
                new Setting(307781, 4, 1, false, Long.MAX_VALUE, 200000000, true, true, false, true, false),
                "lost: an appended line that the next writer had not read.*");
    }

    /// The power takes the origin's file, which was not synced, and programs write into both others before their nodes
    /// run.
    @Test
    void currentContentIsOverwrittenOnAllItsHolders() {
        happens(288.794, new Happening.PowerLost(1, 6));
        acts(325.087, 2, new UserStep.Open(9000004, at("a"), Opening.APPEND), 0);
        acts(325.087, 2, new UserStep.Write(9000004, 9000005, 4500), 0);
        acts(325.087, 2, new UserStep.Close(9000004), 4);
        happens(338.794, new Happening.Started(1));
        happens(911.073, new Happening.PowerLostEverywhere());
        acts(943.483, 1, new UserStep.Export(at("a"), 9000011, 1), 0);
        acts(943.483, 3, new UserStep.Open(9000012, at("a"), Opening.APPEND), 17);
        acts(943.483, 3, new UserStep.Write(9000012, 9000013, 1), 25);
        happens(961.073, new Happening.Started(1));
        happens(961.073, new Happening.Started(2));
        happens(1161.328, new Happening.Killed(1, 4));
        acts(1661.328, 3, new UserStep.Close(9000012), 0);
        happens(1661.328, new Happening.Started(1));
        happens(1661.328, new Happening.Started(3));
        // The conflict copies wait a minute for the lost file, and no longer.
        acts(90_000, 3, new UserStep.MakeSymlink(at("later"), "nowhere"), 0);
        assertShows(
                new Setting(324554, 3, 4000000, true, Long.MAX_VALUE, 200000000, true, true, false, true, false),
                "node \\d (is not settled|has at a: nothing).*");
    }

    /// A list is set while another node makes the file a symlink; the next file there inherits it on all nodes but one.
    @Test
    void accessListOutlivesASymlink() {
        acts(1018.816, 3, new UserStep.Open(5, at("a"), Opening.TRUNCATE), 0);
        acts(1034.358, 3, new UserStep.Close(5), 0);
        acts(5792.146, 2, new UserStep.ChangeMode(at("a"), 493), 0);
        acts(5792.146, 3, new UserStep.RemoveTree(at("a")), 26);
        acts(5792.146, 3, new UserStep.MakeSymlink(at("a"), "b/a/15"), 0);
        acts(6523.232, 1, new UserStep.Open(11, at("~a"), Opening.TRUNCATE), 0);
        acts(6523.512, 1, new UserStep.Rename(at("~a"), at("a"), RenameMode.REPLACE), 3);
        assertShows(
                new Setting(107562, 3, 1000000, true, Long.MAX_VALUE, 2000000, true, true, false, true),
                "node 1 has at a: file 644  (.*), wanted: file 645 \\S+ \\1");
    }

    /// The directory takes the name of another one right after the file was closed.
    @Test
    void fileArrivesAfterTheDirectoryThatItWasClosedIn() {
        acts(700.000, 1, new UserStep.MakeDirectories(at("e")), 0);
        acts(700.000, 1, new UserStep.Open(1, at("e/f0"), Opening.TRUNCATE), 0);
        acts(700.000, 1, new UserStep.Close(1), 0);
        happens(1221.010, new Happening.CutOff(3));
        acts(3750.000, 1, new UserStep.MakeDirectories(at("e.next")), 0);
        acts(3762.349, 1, new UserStep.Open(45, at("e.next/f0"), Opening.TRUNCATE), 0);
        acts(3849.902, 1, new UserStep.Rename(at("e"), at("e.next"), RenameMode.EXCHANGE), 10);
        acts(3876.233, 1, new UserStep.RemoveTree(at("e.next")), 0);
        assertShows(
                new Setting(2010246, 3, 4000000, true, Long.MAX_VALUE, 2000000, true, true, false, true),
                "node \\d has \\S+ no more, which is always there");
    }
}
