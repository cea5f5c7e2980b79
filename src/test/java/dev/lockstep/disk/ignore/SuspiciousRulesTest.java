package dev.lockstep.disk.ignore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedForm;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the warnings about ignore rules that match nothing because the author assumed a different syntax. Each
/// warning must suggest a correction.
class SuspiciousRulesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    private List<String> doubts(Bytes rules, Duration patience) throws IOException {
        try (FolderRoot root = NativeFolderRoot.open(folder)) {
            return SuspiciousRules.find(IgnoreRules.parse(rules), root, patience);
        }
    }

    private List<String> doubts(String rules) throws IOException {
        return doubts(Bytes.utf8(rules), PATIENCE);
    }

    private void make(String... paths) throws IOException {
        for (String path : paths) {
            Path whole = folder.resolve(path);
            Files.createDirectories(path.endsWith("/") ? whole : whole.getParent());
            if (!path.endsWith("/")) {
                Files.createFile(whole);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '%',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "*.log # logs|*.log|comment",
                "*.log #logs|*.log|comment",
                " *.log|*.log|white space",
                "\t*.log|*.log|white space",
                "*.log\t|*.log|white space",
                "./build/|/build/|at the top of the folder",
                "a/./b|a/b|matched literally",
                "a//b|a/b|matched literally",
                "FOLDER/build|/build|at the top of the folder",
                "!FOLDER/build|!/build|at the top of the folder",
                "\"*.log\"|*.log|quotes",
                "'build/'|build/|quotes",
                "\u201e*.log\u201c|*.log|quotes",
                "*.{log,tmp}|*.log and *.tmp on separate lines|braces",
                "*.log *.tmp|*.log and *.tmp on separate lines|only one pattern",
                "*.log, *.tmp|*.log and *.tmp on separate lines|only one pattern",
                "build/;dist/|build/ and dist/ on separate lines|only one pattern",
                "build\\out|build/out|separated by /",
                ".*\\.log$|*.log|regular expression",
                "^build|/build|regular expression",
                " './build/' # mine|/build/|white space",
            })
    void commonSyntaxMistakeIsReportedWithACorrection(String line, String right, String reason) throws Exception {
        make("notes.txt");
        String written = line.replace("FOLDER", folder.toString());
        assertThat(doubts("# mine\n*.bak\n" + written + "\n"))
                .singleElement()
                .asString()
                .startsWith("line 3 matches nothing here: ")
                .contains("; write " + right + " (", reason)
                .doesNotContain("\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*.log",
                "build/ ",
                "My Documents/",
                "Track #1.mp3",
                "a\\ b",
                "x\\ ",
                "\\#x",
                "\\!x",
                "a\\*b",
                "*~",
                "~$*",
                ".#*",
                "\\#*#",
                "[a-c]x",
                "{{project}}",
                "a,b",
                "M\u00fcll/",
                "Mu\u0308ll/",
                "// logs",
                " # a comment",
                "**/t/**",
            })
    void correctIgnoreRuleCausesNoWarning(String line) throws Exception {
        make("notes.txt");
        assertThat(doubts(line + "\n")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '%',
            value = {
                "Track # one.mp3|Track # one.mp3",
                "'odd'|d/'odd'",
                "x{a,b}|x{a,b}",
                "* copy*|d/page copy 2.txt",
                "build dist|build dist/",
            })
    void unusualIgnoreRuleCausesNoWarningIfItMatchesAFile(String line, String path) throws Exception {
        make(path, "build/", "dist/", "copy");
        assertThat(doubts(line + "\n")).isEmpty();
    }

    @Test
    void ignoreRuleCausesAWarningIfOneLineListsTwoDirectories() throws Exception {
        make("build/", "dist/");
        assertThat(doubts("build dist\n"))
                .singleElement()
                .asString()
                .contains("write build and dist on separate lines");
    }

    @ParameterizedTest
    @CsvSource({"M\u00fcll/, Mu\u0308ll/", "Mu\u0308ll/, M\u00fcll/"})
    void ignoreRuleCausesAWarningIfUnicodeNormalizationPreventsAMatch(String line, String path) throws Exception {
        make("d/" + path);
        assertThat(doubts(line + "\n"))
                .singleElement()
                .asString()
                .contains("write M*ll/ (", "different Unicode normalization form");
    }

    @Test
    void nonUtf8IgnoreRuleCausesAWarning() throws Exception {
        make("M\u00fcll/");
        Bytes latin = Bytes.wrap("M\u00fcll/\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThat(doubts(latin, PATIENCE))
                .singleElement()
                .asString()
                .contains("matches nothing here: M\\xfcll/", "write M\u00fcll/", "save the file as UTF-8");
    }

    /// The warning must not send escape sequences to the terminal, and must not hide the mistake in the rule.
    @Test
    void warningEscapesControlCharactersButNotBackslashes() throws Exception {
        assertThat(doubts("./a\\ b\u001b1m\n"))
                .containsExactly("line 1 matches nothing here: ./a\\ b\\x1b1m; write /a\\ b\\x1b1m"
                        + " (a leading / anchors a pattern at the top of the folder)");
    }

    @Test
    void warningOnlySaysAnIgnoreRuleMayBeUnusedAfterATimeout() throws Exception {
        for (int i = 0; i < 1000; i++) {
            make("f" + i);
        }
        assertThat(doubts(Bytes.utf8("./f\n"), Duration.ZERO))
                .singleElement()
                .asString()
                .startsWith("line 1 may match nothing: ./f; if so, write /f");
    }

    @ParameterizedTest
    @EnumSource
    void encodingAndLineEndingsCauseNoWarningInAValidIgnoreFile(SavedForm form) throws IOException {
        Bytes saved = Bytes.wrap(form.of("# Logs\n*.log\n\nbuild/\n!keep.log\n"));
        IgnoreRules rules = IgnoreRules.parse(saved);

        assertThat(rules.isIgnored(RelativePath.of("a.log"), false)).isTrue();
        assertThat(rules.isIgnored(RelativePath.of("build"), true)).isTrue();
        assertThat(rules.isIgnored(RelativePath.of("keep.log"), false)).isFalse();
        assertThat(new GeneratedFiles(saved).rule(RelativePath.of("a.log"))).isPresent();
        assertThat(rules.problems()).isEmpty();
        assertThat(doubts(saved, PATIENCE)).isEmpty();
    }

    @Test
    void ignoreRuleKeepsATrailingNonBreakingSpace() {
        assertThat(IgnoreRules.parse(Bytes.utf8("draft\u00a0\n")).isIgnored(RelativePath.of("draft\u00a0"), false))
                .isTrue();
    }

    @Test
    void invisibleCharactersInARuleAreReported() throws IOException {
        make("my notes/", "at 9\u202fAM.png");
        assertThat(doubts("\u00a0*.log\nmy\u00a0notes/\nat 9\u202fAM.png\n\ufeff*.tmp\n*\0.\0o\0\n"))
                .satisfiesExactly(
                        doubt -> assertThat(doubt)
                                .startsWith("line 1")
                                .endsWith("write *.log (the pattern contains a no-break space (U+00A0))"),
                        doubt -> assertThat(doubt).startsWith("line 2").contains("write my notes/"),
                        doubt -> assertThat(doubt).startsWith("line 4").contains("U+FEFF"),
                        doubt -> assertThat(doubt).startsWith("line 5").contains("save the whole file as UTF-8"));
    }
}
