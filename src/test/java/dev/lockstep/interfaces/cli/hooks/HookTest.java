package dev.lockstep.interfaces.cli.hooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.SavedForm;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.json.JsonMapper;

final class HookTest {
    @TempDir
    Path directory;

    private final List<String> warnings = new ArrayList<>();

    private Path file(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("hooks.toml"), text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private List<Hook> read(Path file) throws InvalidConfiguration {
        return Hook.read(file, Map.of(Path.of("/etc/nginx/sites"), "/sites"), warnings::add);
    }

    @Test
    void hookWithMinorMistakesIsLoadedWithWarnings() throws Exception {
        Path file = file("""
                [a]
                paths = ["/etc/nginx/sites/*.conf", "/etc/nginx/sites-old/"]
                run = "true"
                at-start = "yes"
                timeout = 0
                """);

        assertThat(read(file))
                .singleElement()
                .matches(hook -> hook.isAtStart() && hook.timeout().equals(Hook.USUAL_TIMEOUT));
        assertThat(warnings)
                .allMatch(line -> line.startsWith(file + ", [a]: "))
                .satisfiesExactly(
                        line -> assertThat(line).endsWith("write \"/sites/*.conf\""),
                        line -> assertThat(line).contains("at-start must be true or false"),
                        line -> assertThat(line).contains("timeout = 0"));
    }

    @Test
    void hooksAreParsedFromAConfigurationFile() throws Exception {
        Path file = file("""
                [reload-nginx]
                paths = ["nginx/", "certs/*.pem"]
                run = "nginx -t && systemctl reload nginx"

                [all]
                run = "true"
                at-start = true
                timeout = "5m"
                """);

        assertThat(read(file))
                .containsExactlyInAnyOrder(
                        new Hook(
                                "reload-nginx",
                                List.of("nginx/", "certs/*.pem"),
                                "nginx -t && systemctl reload nginx",
                                false,
                                Hook.USUAL_TIMEOUT),
                        new Hook("all", List.of(), "true", true, Duration.ofMinutes(5)));
    }

    @Test
    void errorForAnInvalidHooksFileExplainsTheMistake() throws Exception {
        Map<String, String> mistakes = Map.of(
                "run = \"true\"", "must be inside a hook's section",
                "[a]\npaths = [\"x\"]", "the command is missing",
                "[a]\nrun = \"true\"\npath = \"x\"", "no such key: path",
                "[a]\nrun = \"true\"\npaths = \"x\"", "paths must be a list",
                "[a]\nrun = \"true\"\ntimeout = \"long\"", "write it like",
                "[\"a/b\"]\nrun = \"true\"", "letters, digits");
        for (Map.Entry<String, String> mistake : mistakes.entrySet()) {
            Path file = file(mistake.getKey());
            assertThatThrownBy(() -> read(file))
                    .isInstanceOf(InvalidConfiguration.class)
                    .hasMessageContaining(file.toString())
                    .hasMessageContaining(mistake.getValue());
        }
    }

    @Test
    void hooksFileMustNotBeWritableByOtherUsers() throws Exception {
        Path file = file("[a]\nrun = \"true\"");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));

        assertThatThrownBy(() -> read(file)).hasMessageContaining("may be changed by other users");
    }

    @Test
    void hookCommandReceivesTheChangedPathsAndCanTimeOut() throws Exception {
        var change = JsonMapper.shared().readTree("{\"path\":\"a\"}");
        Hook says = new Hook(
                "says",
                List.of(),
                "cat $LOCKSTEP_CHANGES > out; echo why; exit $LOCKSTEP_INDEX",
                false,
                Duration.ofMinutes(1));
        Hook stays = new Hook("stays", List.of(), "sleep 1000 & sleep 1000", false, Duration.ofMillis(50));

        assertThat(new HookCommand().run(says, directory, "3", List.of(change), false))
                .isEqualTo(new HookCommand.Ending(false, "failed: why"));
        assertThat(directory.resolve("out")).hasContent("{\"path\":\"a\"}");
        assertThat(new HookCommand().run(says, directory, "0", List.of(), false).isDone())
                .isTrue();
        assertThat(new HookCommand()
                        .run(stays, directory, "0", List.of(), false)
                        .text())
                .startsWith("timed out after");
    }

    @Test
    void savedHookStateCanBeLoadedUnlessTheFileIsDamaged() throws Exception {
        Path file = directory.resolve("state");
        HookState.Ran ran = new HookState.Ran("7", Instant.parse("2026-12-21T14:03:11Z"));
        for (HookState state : List.of(
                new HookState("5", null, null, null), new HookState("6", ran, "failed: \"why\"", Instant.EPOCH))) {
            state.write(file);
            assertThat(HookState.read(file)).isEqualTo(state);
        }
        assertThat(HookState.read(directory.resolve("other"))).isNull();
        Files.writeString(file, "{");
        assertThatThrownBy(() -> HookState.read(file)).hasMessageContaining("remove it");
    }

    @ParameterizedTest
    @EnumSource
    void hooksFileIsParsedRegardlessOfEncodingAndLineEndings(SavedForm form) throws Exception {
        String text = "# Reload\n[reload]\npaths\u00a0= [\u00a0\"nginx/\"]\nrun = \"true\"\ntimeout = \"5\u00a0m\"\n";
        Path file = Files.write(file(""), form.of(text));

        assertThat(read(file))
                .containsExactly(new Hook("reload", List.of("nginx/"), "true", false, Duration.ofMinutes(5)));
        assertThat(warnings).isEmpty();
    }

    @Test
    void hookCommandMustBeValidUtf8() throws Exception {
        Charset western = Charset.forName("windows-1252");
        assertThat(read(Files.writeString(file(""), "# f\u00fcr nginx\n[a]\nrun = \"true\"", western)))
                .hasSize(1);

        Path file = Files.writeString(file(""), "[a]\nrun = \"touch gr\u00fcn\"", western);
        assertThatThrownBy(() -> read(file)).hasMessageContaining("save the file as UTF-8");
    }

    @Test
    void hookCommandCausesAWarningIfItContainsANonBreakingSpace() throws Exception {
        assertThat(read(file("[a]\nrun = \"nginx\u00a0-t\""))).hasSize(1);
        assertThat(warnings).singleElement().asString().contains("the run command contains a no-break space (U+00A0)");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '%',
            value = {
                "' /nginx/'|write \"/nginx/\"",
                "'\u00a0/nginx/'|write \"/nginx/\" (the pattern contains a no-break space",
                "'/my\u00a0site/'|write \"/my site/\" (the pattern contains a no-break space",
                "'/nginx/, /certs/'|write \"/nginx/\", \"/certs/\"",
                "'/a.conf /b.conf'|write \"/a.conf\", \"/b.conf\"",
                "'*.{pem,key}'|write \"*.pem\", \"*.key\"",
                "'./nginx/'|write \"/nginx/\"",
                "'nginx\\sites'|write \"nginx/sites\"",
                "'../nginx/'|cannot contain ..",
                "'/'|not a valid pattern",
                "'#nginx'|a comment",
                "'/.lockstepignore'|omit the paths setting",
                "'!/tmp/'|only exceptions"
            })
    void pathPatternThatCanNeverMatchCausesAWarning(String paths, String advice) throws Exception {
        assertThat(read(file("[a]\nrun = \"true\"\npaths = [" + paths + "]"))).hasSize(1);
        assertThat(warnings).singleElement().asString().contains(advice);
    }

    @Test
    void validPathPatternsCauseNoWarning() throws Exception {
        var _ = read(
                file("[a]\nrun = \"true\"\npaths = ['/My Documents/', '*.pem', '!/tmp/', '/a/**/b', '/nginx/\u00a0']"));
        assertThat(warnings).isEmpty();
    }
}
