package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Replays the file operations with which common applications save a document. Each operation is a separate
/// commit.
final class NameHistoryTest {
    private final Scene scene = new Scene();

    private void move(String from, String to) {
        if (scene.exists(from)) {
            delete(to);
            scene.propose(Scene.NODE1, scene.move(scene.at(from), to));
        }
    }

    private void delete(String path) {
        if (scene.exists(path)) {
            scene.propose(Scene.NODE1, scene.delete(scene.at(path)));
        }
    }

    private void save(String program, String path, String... texts) {
        for (String text : texts) {
            switch (program) {
                case "Word" -> {
                    scene.file("~WRD0001.tmp", text);
                    move(path, "~WRL0002.tmp");
                    move("~WRD0001.tmp", path);
                    delete("~WRL0002.tmp");
                }
                case "Blender" -> {
                    scene.file(path + "@", text);
                    move(path, path + "1");
                    move(path + "@", path);
                }
                case "vim" -> {
                    move(path, path + "~");
                    scene.file(path, text);
                    delete(path + "~");
                }
                default -> {
                    scene.file("ps1.tmp", text);
                    move("ps1.tmp", path);
                }
            }
        }
    }

    private NameHistory versions(String path) {
        return scene.catalog.walk(view -> view.versions(RelativePath.of(path)));
    }

    /// @param texts the expected contents, newest first
    private void assertVersions(String path, String... texts) {
        List<HistoryRecord> lines = versions(path).records();
        assertThat(lines.stream()
                        .flatMap(line -> line.state().stream())
                        .map(HistoryRecord.State::content)
                        .distinct())
                .containsExactlyElementsOf(Stream.of(texts).map(Scene::content).toList());
        for (HistoryRecord line : lines) {
            Optional<HistoryRecord> found =
                    scene.catalog.walk(view -> view.history(RelativePath.of(path), line.revision()));
            assertThat(found).contains(line);
        }
        assertPrevious(path, texts[1]);
    }

    private void assertPrevious(String path, String text) {
        assertThat(versions(path).previous().flatMap(HistoryRecord::state).map(HistoryRecord.State::content))
                .contains(Scene.content(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Word", "Blender", "vim", "Photoshop"})
    void fileKeepsItsVersionHistoryWhenItOrItsDirectoryIsRenamed(String program) {
        scene.directory("team");
        save(program, "team/other", "another document", "with the same temporary names");
        save(program, "team/draft", "1", "2", "3");
        assertVersions("team/draft", "3", "2", "1");

        move("team", "sales");
        assertVersions("sales/draft", "3", "2", "1");

        move("sales/draft", "sales/report");
        assertVersions("sales/report", "3", "2", "1");

        save(program, "sales/report", "4");
        move("sales", "archive");
        assertVersions("archive/report", "4", "3", "2", "1");
    }

    @Test
    void previousFileVersionIsNeverAnEditorsTemporaryFile() {
        scene.file("report", "1");
        scene.propose(Scene.NODE1, scene.edit(scene.file("temporary", "half of 2"), "2"));
        move("report", "backup");
        move("temporary", "report");

        assertPrevious("report", "1");
    }

    @Test
    void versionHistoryOfAPathOmitsEditsAfterTheFileMovedAway() {
        scene.directory("shop");
        scene.file("shop/main.php", "1");
        scene.directory("new");
        scene.file("new/main.php", "2");
        move("shop", "old");
        move("new", "shop");
        scene.propose(Scene.NODE1, scene.edit(scene.at("old/main.php"), "edited elsewhere"));

        assertVersions("shop/main.php", "2", "1");
    }

    @Test
    void revisionThatTwoRotatedFilesShareNamesTheFileThatWasAtThePath() {
        scene.file("log.1", "older");
        scene.file("log", "newer");
        scene.propose(
                Scene.NODE1,
                new Change.Move(Stream.of(scene.move(scene.at("log.1"), "log.2"), scene.move(scene.at("log"), "log.1"))
                        .flatMap(move -> move.relocations().stream())
                        .toList()));
        move("log.1", "log.2");
        for (HistoryRecord line : versions("log.2").records()) {
            Optional<HistoryRecord> restored =
                    scene.catalog.walk(view -> view.history(RelativePath.of("log.2"), line.revision()));
            assertThat(restored).contains(line);
        }
    }
}
