package dev.lockstep.history.edit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CommonVersionTest {
    /// Each letter stands for one line.
    @ParameterizedTest
    @CsvSource({
        "abcd, Xbcd, abcY, true",
        "abcd, aXcd, abYd, true",
        "abcd, XbXd, aYcY, true",
        "abcd, bcd, abcdY, true",
        "abcd, abcX, abcdY, true",
        "abcd, aXXXbcd, abc, true",
        "ab, b, abY, true",
        "abcd, aXcd, aYcd, false",
        "abcd, abcdX, abcdY, false"
    })
    void commonVersionIsFoundUnlessBothSidesChangedTheSamePlace(
            String base, String file, String copy, boolean isFound) {
        assertThat(find(lines(base), lines(file), lines(copy))).isEqualTo(isFound);
        assertThat(find(lines(base), lines(copy), lines(file))).isEqualTo(isFound);
    }

    @ParameterizedTest
    @CsvSource({"6, 6, true", "100, 1, true", "300, 300, false"})
    void scatteredChangesOfALongTableAreFoundOrTheSearchEnds(int first, int second, boolean isFound) {
        List<String> base = IntStream.range(0, 1000)
                .mapToObj(row -> "item " + row + ",100\r\n")
                .toList();
        List<Integer> rows =
                new ArrayList<>(IntStream.range(0, base.size()).boxed().toList());
        Collections.shuffle(rows, new Random(1));
        List<String> file = new ArrayList<>(base);
        List<String> copy = new ArrayList<>(base);
        rows.subList(0, first).forEach(row -> file.set(row, "item " + row + ",200\r\n"));
        rows.subList(first, first + second).forEach(row -> copy.set(row, "item " + row + ",300\r\n"));

        assertThat(find(String.join("", base), String.join("", file), String.join("", copy)))
                .isEqualTo(isFound);
    }

    private static String lines(String letters) {
        return letters.replaceAll("\\w", "$0\n");
    }

    private static boolean find(String base, String file, String copy) {
        Bytes wanted = Bytes.utf8(base);
        Optional<Bytes> found = CommonVersion.find(
                Bytes.utf8(file), Bytes.utf8(copy), new Content.File(Digest.of(wanted), wanted.size()));
        found.ifPresent(bytes -> assertThat(bytes).isEqualTo(wanted));
        return found.isPresent();
    }
}
