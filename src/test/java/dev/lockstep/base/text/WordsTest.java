package dev.lockstep.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.Table;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WordsTest {
    @ParameterizedTest
    @CsvSource({
        "1, 1 byte, 1",
        "999, 999 bytes, 999",
        "1000, 1.0 KB, 1.0K",
        "99960, 100 KB, 100K",
        "999600, 1.0 MB, 1.0M",
        "55300000, 55.3 MB, 55.3M"
    })
    void sizesInSentencesAndInColumnsForScriptsHaveTheSameNumber(long bytes, String text, String word) {
        assertThat(Words.bytes(bytes)).isEqualTo(text);
        assertThat(Table.size(bytes)).isEqualTo(Screen.OUT.isTerminal() ? text : word);
    }

    @Test
    void countsForScriptsAreOneWord() {
        assertThat(Words.count(1, "copy", "copies")).isEqualTo("1 copy");
        assertThat(Words.count(1204, "copy", "copies")).isEqualTo("1 204 copies");
        assertThat(Words.plainCount(1204, "copy", "copies")).isEqualTo("1204 copies");
    }
}
