package dev.lockstep.history.edit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.retention.Edited;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReleaseCursorTest {
    private static final Content.File RULES = new Content.File(Digest.of(Bytes.EMPTY), 0);
    private static final RelativePath TOP = RelativePath.of("top");

    private final Edited edited = new Edited();

    private List<String> next(ReleaseCursor cursor, int limit) {
        return edited.catalog.read(view -> cursor.next(view, RULES, limit)).stream()
                .map(change -> ((Change.Release) change).entryPath().path().toString())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 400})
    void directoryTreeIsListedBottomUpInBatches(int files) {
        edited.write("other/file", "text", 0);
        for (int i = 0; i < files; i++) {
            edited.write("top/" + (i % 2 == 0 ? "m" + i % 4 + "/" : "") + (i % 3 == 0 ? "a" : "z") + i, "text", 0);
        }
        ReleaseCursor cursor = new ReleaseCursor(
                edited.catalog.read(view -> view.find(TOP)).orElseThrow().id(), TOP);

        List<String> released = new ArrayList<>();
        for (List<String> part = next(cursor, 25); !part.isEmpty(); part = next(cursor, 25)) {
            assertThat(part).hasSizeLessThanOrEqualTo(25);
            released.addAll(part);
        }

        assertThat(released)
                .hasSize(files + 3)
                .doesNotHaveDuplicates()
                .endsWith("top")
                .allMatch(path -> path.startsWith("top"));
        assertThat(released.subList(released.indexOf("top/m2") + 1, released.size()))
                .noneMatch(path -> path.startsWith("top/m"));
    }
}
