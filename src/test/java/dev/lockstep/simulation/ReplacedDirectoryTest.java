package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the usual way to replace a web root, `mv www old; mv new www; rm -r old`. All three commands run before
/// the cluster has committed any of their changes.
class ReplacedDirectoryTest {
    private static final List<String> FILES = List.of("p1", "js/q1", "p2", "js/q2", "p3", "js/q3");

    @TempDir
    private Path snapshots;

    private final List<Script.Line> lines = new ArrayList<>();
    private Random random = new Random(0);
    private double atMillis;
    private int files;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void directoryStaysDeletedAfterBeingRenamedToMakeWayForAnother() {
        for (int seed = 0; seed < Effort.of(25, 50, 1500); seed++) {
            random = new Random(seed);
            lines.clear();
            atMillis = 1000;
            make(1, "new");
            does(1, new UserStep.Rename(at("new"), at("www"), RenameMode.REPLACE), 0);
            atMillis += 3000;
            make(2, "new");
            does(2, new UserStep.Rename(at("www"), at("old"), RenameMode.REPLACE), 3);
            does(2, new UserStep.Rename(at("new"), at("www"), RenameMode.REPLACE), 3);
            List<String> order = new ArrayList<>(FILES);
            Collections.shuffle(order, random);
            order.forEach(file -> does(2, new UserStep.Remove(at("old/" + file)), 1));
            does(2, new UserStep.RemoveDirectory(at("old/js")), 1);
            does(2, new UserStep.RemoveDirectory(at("old")), 1);
            Setting setting = new Setting(seed, 3, 1, false, Long.MAX_VALUE, 2_000_000, false).withoutRescans();
            List<String> told = new ArrayList<>();
            assertThat(Simulation.run(new Script(setting, lines), snapshots, told::add)
                            .violations())
                    .isEmpty();
            assertThat(told).as("seed " + seed).noneMatch(line -> line.endsWith("mkdir old"));
        }
    }

    /// This is how WordPress updates a plug-in.
    @Test
    void filesNeverDisappearOnOtherNodesDuringADirectoryReplacement() {
        for (int seed = 0; seed < Effort.of(10, 20, 600); seed++) {
            random = new Random(seed);
            lines.clear();
            atMillis = 1000;
            make(1, "plugins/shop");
            atMillis += 3000;
            does(1, new UserStep.MakeDirectories(at("upgrade/2/shop")), 0);
            atMillis += 30;
            make(1, "upgrade/2/shop");
            does(1, new UserStep.Rename(NoConflicts.PLUG_IN, at("old"), RenameMode.REPLACE), 10);
            does(1, new UserStep.Rename(at("upgrade/2/shop"), NoConflicts.PLUG_IN, RenameMode.REPLACE), 30);
            does(1, new UserStep.RemoveTree(at("upgrade/2")), 10);
            FILES.forEach(file -> does(1, new UserStep.Remove(at("old/" + file)), 10));
            does(1, new UserStep.RemoveTree(at("old")), 1);
            Setting setting = new Setting(seed, 3, 1, false, Long.MAX_VALUE, 2_000_000, false).withoutRescans();

            assertThat(Simulation.run(new Script(setting, lines), snapshots, null)
                            .violations())
                    .as("seed " + seed)
                    .isEmpty();
        }
    }

    private void make(int machine, String directory) {
        does(machine, new UserStep.MakeDirectories(at(directory + "/js")), 0);
        for (String file : FILES) {
            does(machine, new UserStep.Open(++files, at(directory + "/" + file), UserStep.Opening.TRUNCATE), 1);
            does(machine, new UserStep.Write(files, files, 1), 1);
            does(machine, new UserStep.Close(files), 1);
        }
    }

    private void does(int machine, UserStep step, double afterMillisMax) {
        atMillis += random.nextDouble() * afterMillisMax;
        lines.add(new Script.Line((long) (atMillis * 1e6), new Happening.Acts(machine, step, 0)));
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }
}
