package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.simulation.Script.Happening;
import dev.lockstep.simulation.UserStep.Opening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reproduces the known failures that `docs/inside/simulation.md` lists, each with its shortest script. When a
/// bug is fixed, move its script to [FoundBySimulationTest].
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
    void fileEmptiedByAPowerLossIsWronglyReplicatedAsAnEdit() {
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

    /// An editor renames the file to a backup name while another program has the file open. The cluster then
    /// treats the renamed file as a new file.
    @Test
    void concurrentOverwriteCanLoseAnAppendedLine() {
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

    /// An access control list is set on a file while another node replaces the file with a symlink. The next file
    /// at that path inherits the list on all nodes except one.
    @Test
    void newFileWronglyInheritsTheAclOfAReplacedFile() {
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

    /// A file is closed, and immediately afterwards its parent directory is swapped with another directory.
    @Test
    void newFileIsBrieflyMissingAfterADirectorySwap() {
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
