package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SummaryTest {
    @TempDir
    private Path reports;

    /// Returns the summary of two tests: one that passed, and one with the given result.
    private Summary with(String result) throws Exception {
        Files.writeString(reports.resolve("TEST-a.xml"), """
                <testsuite>
                  <testcase classname="dev.SomeIT" name="first"/>
                  <testcase classname="dev.SomeIT" name="second">%s</testcase>
                </testsuite>
                """.formatted(result));
        Summary summary = new Summary();
        summary.read(reports);
        return summary;
    }

    @Test
    void skippedTestCountsAsAFailureOnlyInStrictMode() throws Exception {
        assertThat(with("<skipped/>").isGreen(false)).isTrue();
        assertThat(with("<skipped/>").isGreen(true)).isFalse();
    }

    @Test
    void testRunFailsIfATestFailedOrNoTestRan() throws Exception {
        assertThat(new Summary().isGreen(false)).isFalse();
        assertThat(with("<error/><rerunError/>").isGreen(false)).isFalse();
    }

    @Test
    void testThatPassesOnlyWhenRepeatedCountsAsFailed() throws Exception {
        Summary summary = with("<flakyFailure message='too late'/>");
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        summary.print(new PrintStream(printed, true, StandardCharsets.UTF_8));
        assertThat(printed.toString(StandardCharsets.UTF_8))
                .endsWith("Failed:\n  SomeIT#second: too late\n1 passed, 1 failed, 0 skipped\n");
        assertThat(summary.isGreen(false)).isFalse();
    }

    @Test
    void summaryShowsDurationAndNodeStartCountPerTestClass() throws Exception {
        Files.writeString(reports.resolve("TEST-b.xml"), "<testsuite name='dev.SlowIT' time='1,200.4'/>");
        Files.writeString(reports.resolve("dev.SlowIT" + ClassCosts.SUFFIX), "700 30\n20 3\n");
        Files.writeString(reports.resolve("TEST-c.xml"), "<testsuite name='dev.QuickTest' time='2.6'/>");
        ByteArrayOutputStream printed = new ByteArrayOutputStream();

        with("").print(new PrintStream(printed, true, StandardCharsets.UTF_8));

        assertThat(printed.toString(StandardCharsets.UTF_8)).startsWith("""
                seconds processor starts  class
                      3         -      0  QuickTest
                   1200       720     33  SlowIT
                   1203       720     33  all 3 classes
                """);
    }
}
