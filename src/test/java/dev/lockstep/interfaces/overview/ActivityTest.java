package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.interfaces.overview.Activity.Happening;
import dev.lockstep.interfaces.overview.Activity.Line;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ActivityTest {
    private static Happening edited(String node, String path) {
        return new Happening(7, node, "edited", RelativePath.of(path), null, 10);
    }

    @Test
    void singleChangeIsReportedWithTheFilePath() {
        Happening moved = new Happening(7, "web1", "moved", RelativePath.of("b/f"), RelativePath.of("a/f"), 10);
        assertThat(Activity.lines(List.of(moved))).containsExactly(new Line(7, "web1", "moved", "b/f", "a/f", 1, 10));
    }

    @Test
    void changesAreGroupedByNodeAndDirectory() {
        assertThat(Activity.lines(List.of(edited("web1", "d/a"), edited("web1", "d/b"), edited("web2", "d/c"))))
                .containsExactly(
                        new Line(7, "web1", "edited", "d/", null, 2, 20),
                        new Line(7, "web2", "edited", "d/c", null, 1, 10));
        assertThat(Activity.lines(List.of(edited("web1", "a"), edited("web1", "b"))))
                .extracting(Line::path)
                .containsExactly("/");
    }

    @Test
    void activityListStaysShortWhenFilesChangeInManyDirectories() {
        List<Happening> deep = new ArrayList<>();
        List<Happening> wide = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            deep.add(edited("web1", "top/d" + i + "/f"));
            wide.add(edited("web1", "d" + i + "/f"));
        }
        assertThat(Activity.lines(deep)).containsExactly(new Line(7, "web1", "edited", "top/", null, 1000, 10_000));
        assertThat(Activity.lines(wide)).hasSize(Activity.LINES_MAX);
    }
}
