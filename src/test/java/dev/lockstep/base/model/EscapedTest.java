package dev.lockstep.base.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EscapedTest {
    @ParameterizedTest
    @CsvSource({
        "6120c3a4, a ä",
        "ff61, \\xffa",
        "0a, \\x0a",
        "5c, \\x5c",
        // A control character outside ASCII takes two bytes in UTF-8, and both bytes are escaped.
        "c285, \\xc2\\x85",
        "85, \\x85",
        "f09f9982, 🙂"
    })
    void escapedNameParsesBackToTheOriginalBytes(String bytes, String shown) {
        Bytes name = Bytes.wrap(HexFormat.of().parseHex(bytes));
        assertThat(Escaped.of(name)).isEqualTo(shown);
        assertThat(Escaped.parse(shown)).isEqualTo(name);
    }
}
