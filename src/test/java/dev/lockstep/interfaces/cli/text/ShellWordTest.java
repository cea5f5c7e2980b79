package dev.lockstep.interfaces.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellWordTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/etc/a-1.d",
                "",
                "~",
                "gr\u00fcne *",
                "it's $(echo a) `echo b` \"c\"!",
                "a\\'; echo b",
                "\033[31ma\nb\t1",
                "a\u202eb\u00a0\u009b"
            })
    void quotedTextIsUnchangedAfterBashParsesIt(String text) throws Exception {
        String word = ShellWord.of(text);
        Process shell = new ProcessBuilder("bash").redirectErrorStream(true).start();
        try (OutputStream typed = shell.getOutputStream()) {
            typed.write(("printf '<%s>' " + word).getBytes(StandardCharsets.UTF_8));
        }

        assertThat(shell.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo("<" + text + ">");
        assertThat(word).matches("[ -~\u00fc]+");
    }
}
