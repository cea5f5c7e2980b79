package dev.lockstep.history.edit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MergedTextTest {
    /// Each letter stands for one line.
    @ParameterizedTest
    @CsvSource({
        "abcd, Xbcd, abcY, XbcY, 0",
        "abcd, aXcd, abYd, aXYd, 0",
        "abcd, acd, abYd, aYd, 0",
        "abcd, abcdX, abcY, abcYX, 0",
        "abcd, aXYd, abYZ, aXYZ, 0",
        "abcd, abXcd, abXcd, abXcd, 0",
        "abcd, aXcd, aYcd, a<X=Y>cd, 1",
        "abcd, acd, aYcd, a<=Y>cd, 1",
        "abcd, abcdX, abcdY, abcd<X=Y>, 1",
        "abcd, ad, abXcd, a<=bXc>d, 1",
        "abcd, aBXcd, abXcd, a<BX=bX>cd, 1",
        "abcd, aXcd, abXcd, a<X=bX>cd, 1",
        "abcd, XbcX, YbcY, <X=Y>bc<X=Y>, 2"
    })
    void changesOfATableAreTakenOverUnlessTheyOverlap(
            String base, String file, String copy, String expected, int overlaps) throws Exception {
        MergedText merged = merge(lines(base), lines(file), lines(copy));

        assertThat(merged.bytes()
                        .toUtf8()
                        .lines()
                        .map(line -> line.substring(0, 1))
                        .collect(Collectors.joining()))
                .isEqualTo(expected);
        assertThat(merged.overlaps()).isEqualTo(overlaps);
    }

    @Test
    void randomChangesOfDifferentLinesAreAllKept() throws Exception {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            List<StringBuilder> texts =
                    Stream.generate(StringBuilder::new).limit(4).toList();
            for (int line = 0; line < 30; line++) {
                int side = random.nextInt(6);
                String changed = random.nextInt(4) == 0 ? "" : "changed " + line + "\n";
                for (int text = 0; text < 4; text++) {
                    boolean isChanged = (side == 1 || side == 2) && (text == side || text == 3);
                    texts.get(text).append(isChanged ? changed : "line " + line + "\n");
                }
            }
            List<Bytes> bytes =
                    texts.stream().map(text -> Bytes.utf8(text.toString())).toList();

            MergedText merged = merge(bytes.get(0), bytes.get(1), bytes.get(2));

            assertThat(merged.bytes().toUtf8())
                    .as("seed %d", seed)
                    .isEqualTo(texts.get(3).toString());
        }
    }

    @Test
    void otherLineEndingsAndAByteOrderMarkAreChangesOfTheirOwn() throws Exception {
        MergedText merged = merge(Bytes.utf8("a\nb"), Bytes.utf8("\ufeffä\r\nb\r\n"), Bytes.utf8("a\nb\nc"));

        assertThat(merged.bytes().toUtf8()).isEqualTo("\ufeffä\r\nb\r\nc\r\n");
        assertThat(merged.fileLines()).containsExactly(1);
    }

    @Test
    void eachLineKeepsItsEndingIfOneVersionMixesThem() throws Exception {
        assertThat(merge(Bytes.utf8("a\r\nb\r\n"), Bytes.utf8("X\r\nb\r\n"), Bytes.utf8("a\r\nb\r\nc\n"))
                        .bytes()
                        .toUtf8())
                .isEqualTo("X\r\nb\r\nc\n");
        assertThat(merge(Bytes.utf8("a\nb\r\n"), Bytes.utf8("a\r\nb\r\n"), Bytes.utf8("a\nb\r\nc\r\n"))
                        .bytes()
                        .toUtf8())
                .isEqualTo("a\r\nb\r\nc\r\n");
    }

    @Test
    void textWithTooManyLinesIsRefused() {
        assertThatThrownBy(() -> merge(lines("ab"), Bytes.utf8("a\n".repeat(500_000)), lines("ac")))
                .hasMessageContaining("more than 50000 lines");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "windows-1252"})
    void encodingIsPreserved(String encoding) throws Exception {
        Function<String, Bytes> saved = text -> Bytes.wrap(text.getBytes(Charset.forName(encoding)));

        assertThat(merge(saved.apply("ä\r\nb\r\n"), saved.apply("ö\r\nb\r\n"), saved.apply("ä\r\n€\r\n"))
                        .bytes())
                .isEqualTo(saved.apply("ö\r\n€\r\n"));
    }

    @Test
    void binaryFilesAndMixedEncodingsAreRefused() {
        Bytes legacy = Bytes.wrap("ä\nb\n".getBytes(StandardCharsets.ISO_8859_1));

        assertThatThrownBy(() -> merge(lines("ab"), Bytes.utf8("PK\0\1"), lines("ac")))
                .hasMessageContaining("not a text");
        assertThatThrownBy(() -> merge(lines("ab"), legacy, lines("aö")))
                .hasMessageContaining("different character encodings");
    }

    /// A slash ends a line.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "notes.txt|a/b/c|X/b/c|a/Y/c|1",
                "notes.txt|a/b/c|X/b/c|a/b/Y|0",
                "app.yaml|a: 1/b: 1/c: 1|a: 2/b: 1/c: 1|a: 1/b: 2/c: 1|1",
                "main.c|a();/b();/c();|x();/b();/c();|a();/y();/c();|1",
                "prices.txt|a;1/b;1/c;1|a;2/b;1/c;1|a;1/b;2/c;1|0",
                "quoted.csv|a,\"x,\"\"y\"/b,1/c,1|A,\"x,\"\"y\"/b,1/c,1|a,\"x,\"\"y\"/b,2/c,1|0",
                "long-cell.csv|a,\"x/y\"/c,1|a,\"X/y\"/c,1|a,\"x/Y\"/c,1|1",
                "new-column.csv|a,1/b,1|a,1,x/b,1,x|a,1/b,1/c,1|1",
                "swapped-columns.csv|a,1/b,1|1,a/1,b|a,1/b,1/c,1|1"
            })
    void neighboringChangesAreMergedOnlyInATable(String name, String base, String file, String copy, int overlaps)
            throws Exception {
        Function<String, Bytes> text = lines -> Bytes.utf8(lines.replace('/', '\n'));

        assertThat(MergedText.of(
                                name,
                                text.apply(base),
                                new MergedText.Side(text.apply(file), "web1"),
                                new MergedText.Side(text.apply(copy), "web2"))
                        .overlaps())
                .isEqualTo(overlaps);
    }

    private static MergedText merge(Bytes base, Bytes file, Bytes copy) throws MergedText.Impossible {
        return MergedText.of("table.csv", base, new MergedText.Side(file, "web1"), new MergedText.Side(copy, "web2"));
    }

    private static Bytes lines(String letters) {
        return Bytes.utf8(letters.replaceAll("\\w", "$0\n"));
    }
}
