package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class FolderShapeTest {
    private static final Setting SETTING = new Setting(1, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
    private static final int DIRECTORIES = 7;
    private static final int FILES_EACH = 57;

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @ParameterizedTest
    @EnumSource
    void generatedPathsAreUniqueAndHaveParentDirectories(FolderShape shape) {
        FolderTree tree = shape.tree(1, 3_000, 1L << 40);
        assertThat(tree.files()).hasSize(3_000);
        assertThat(shape.tree(1, 3_000, 1L << 40)).isEqualTo(tree);
        Set<String> paths = new HashSet<>();
        for (String directory : tree.directories()) {
            assertThat(paths.add(directory)).as(directory).isTrue();
            assertThat(directory.indexOf('/') < 0 || paths.contains(directory.substring(0, directory.lastIndexOf('/'))))
                    .as("the parent of %s comes first", directory)
                    .isTrue();
        }
        for (FolderTree.File file : tree.files()) {
            assertThat(paths.add(file.path())).as(file.path()).isTrue();
            for (String path : file.paths()) {
                assertThat(RelativePath.of(path).parent().isRoot()
                                || paths.contains(path.substring(0, path.lastIndexOf('/'))))
                        .as("there is a directory for %s", path)
                        .isTrue();
            }
        }
    }

    @Test
    void mostGeneratedFilesAreBetweenOneKilobyteAndOneMegabyte() {
        List<Long> sizes = Arrays.stream(FolderShape.values())
                .flatMap(shape -> shape.tree(2, 2_000, 1L << 40).files().stream())
                .map(FolderTree.File::sizeBytes)
                .sorted()
                .toList();
        assertThat(sizes.getFirst()).isZero();
        assertThat(sizes.get(sizes.size() / 5)).isGreaterThan(1_000);
        assertThat(sizes.get(sizes.size() * 4 / 5)).isLessThan(1_000_000);
        assertThat(sizes.getLast()).isGreaterThan(10_000_000);
    }

    /// Each file fits into one Raft log entry, but all files of a new directory together are too large for one
    /// entry.
    @ParameterizedTest
    @ValueSource(ints = {1_000, 24_000, 32_768, 32_776})
    void largeTreeIsReplicatedAfterBeingMovedIntoTheFolder(int sizeBytes) {
        List<Script.Line> lines = new ArrayList<>();
        for (int i = 0; i < DIRECTORIES * FILES_EACH; i++) {
            RelativePath path = RelativePath.of("d" + i / FILES_EACH + "/" + i + ".jpg");
            lines.add(acts(700, new UserStep.Prepare(path, i, sizeBytes / SimulatedUser.TOKEN_BYTES)));
        }
        lines.add(acts(701, new UserStep.PutBack(RelativePath.of("pictures"))));
        Simulation.Ending ending = Simulation.run(new Script(SETTING, lines), snapshots, null);
        assertThat(ending.violations()).isEmpty();
        assertThat(ending.paths()).hasSize(1 + DIRECTORIES + DIRECTORIES * FILES_EACH);
    }

    private static Script.Line acts(long atMillis, UserStep step) {
        return new Script.Line(atMillis * 1_000_000, new Happening.Acts(1, step, 0));
    }
}
