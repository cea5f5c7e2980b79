package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.replication.watch.Hint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests a folder whose `.lockstepignore` has a rule that exceeds a limit.
final class IncompleteRulesTest {
    private SoloFolder node;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        node = new SoloFolder(home);
        node.wallClock = InstantSource.offset(InstantSource.system(), Duration.ofHours(1));
        Files.writeString(node.folder.resolve("page"), "first");
        Files.writeString(node.folder.resolve("old"), "obsolete");
        node.start();
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
    }

    static Stream<String> rulesBeyondALimit() {
        return Stream.of(
                "s*e*c*r*t\n",
                "**/**/**/**/**/secret\n",
                "other\n".repeat(1000) + "secret\n",
                "#" + "-".repeat(IgnoreRules.BYTES_MAX - 3) + "\nsecret\n");
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("rulesBeyondALimit")
    void onlyNewFilesWaitUntilEveryRuleCanBeApplied(String rules) throws Exception {
        write(".lockstepignore", rules);
        write("secret", "own");
        Files.createDirectory(node.folder.resolve("app"));
        changed("app");
        write("app/secret", "own");
        write("app/letter", "shared");
        write("draft", "second");
        Files.move(node.folder.resolve("draft"), node.folder.resolve("page"), StandardCopyOption.ATOMIC_MOVE);
        changed("page");
        Files.delete(node.folder.resolve("old"));
        changed("old");
        node.peerCreates("news", "from a peer");

        node.until(() -> node.recorded("old") == null
                && node.recorded("news") != null
                && node.recorded(".lockstepignore") != null
                && node.entry("page").content().equals(SoloFolder.file("second")));
        node.pass(Duration.ofSeconds(15));

        assertThat(node.recorded("secret")).isNull();
        assertThat(node.recorded("app")).isNull();
        assertThat(node.status().waiting())
                .anySatisfy(problem -> assertThat(problem.reason()).contains("correct .lockstepignore"));

        write(".lockstepignore", "secret\n");
        node.barrier(false);

        assertThat(node.recorded("app/letter")).isNotNull();
        assertThat(node.recorded("app/secret")).isNull();
        assertThat(node.recorded("secret")).isNull();
        assertThat(node.folder.resolve("secret")).hasContent("own");
    }

    @Test
    void skippedExceptionHoldsNothingBack() throws Exception {
        write(".lockstepignore", "!s*e*c*r*t\n");
        write("letter", "shared");

        node.barrier(false);

        assertThat(node.recorded("letter")).isNotNull();
    }

    @Test
    void manyWaitingFilesDoNotDelayAnEditOrTheCorrection() throws Exception {
        write(".lockstepignore", "s*e*c*r*t\n");
        for (int i = 0; i < 3000; i++) {
            write("new" + i, "own");
        }
        write("page", "second");
        node.until(() -> node.entry("page").content().equals(SoloFolder.file("second")));
        write(".lockstepignore", "new*\n");
        node.barrier(false);
        assertThat(node.recorded("new5")).isNull();
    }

    private void write(String path, String content) throws Exception {
        Files.writeString(node.folder.resolve(path), content);
        changed(path);
    }

    private void changed(String path) {
        node.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED));
    }
}
