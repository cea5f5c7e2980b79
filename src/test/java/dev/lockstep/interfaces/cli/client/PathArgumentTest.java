package dev.lockstep.interfaces.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PathArgumentTest {
    @ParameterizedTest
    @CsvSource({
        "a/b.txt, a/b.txt,",
        "a@12.3, a, 12.3",
        "lib@1.2@, lib%401.2,",
        "a@@, a%40,",
        "a@12, a%4012,",
        "x y?#, x%20y%3F%23,",
        "a\\xff, a%FF,",
        "a\\x5cxff, a%5Cxff,",
        "a\\b, a%5Cb,",
        "\u00e4\ud83d\ude00, %C3%A4%F0%9F%98%80,",
        "../x, ../x,"
    })
    void parserDecodesByteEscapesAndRevisionSuffixes(String text, String uri, String revision) throws IOException {
        assertThat(PathArgument.parse(text, path -> path))
                .isEqualTo(new PathArgument(uri, Optional.ofNullable(revision)));
    }
}
