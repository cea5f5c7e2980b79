package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.history.retention.Edited;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NameSearchTest {
    private final Edited edited = new Edited();

    private List<String> search(String text, int limit) {
        return edited.catalog.read(view -> NameSearch.of(view, text, limit, (_, _) -> true)).stream()
                .map(NameSearch.Found::path)
                .toList();
    }

    /// Among equal names, the entry that was created first must rank first. The search reads the names directory
    /// by directory, and that reading order must not affect the results.
    @Test
    void searchListsTheOlderFileFirstIfNamesAreEqual() {
        for (String path : List.of("a/other", "b/report", "a/report", "a/reports")) {
            edited.write(path, "text", 0);
        }
        assertThat(search("REPORT", 1)).containsExactly("b/report");
        assertThat(search("report", 5)).containsExactly("b/report", "a/report", "a/reports");
    }
}
