package dev.lockstep.interfaces.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FolderCheckTest {
    @TempDir
    private Path folder;

    private final Findings findings = new Findings("sudo lockstep doctor");

    /// Returns every path in the folder with its ctime. The folder itself is left out, because the check creates
    /// a test file in it.
    private List<String> image() throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path each : all.filter(path -> !path.equals(folder)).sorted().toList()) {
                lines.add(each + " " + Files.getAttribute(each, "unix:ctime"));
            }
        }
        return lines;
    }

    @Test
    void folderCheckDoesNotModifyExistingFiles() throws IOException {
        Files.createDirectory(folder.resolve(".lockstep"));
        Files.writeString(Files.createDirectory(folder.resolve("shop")).resolve("orders.db-wal"), "");
        List<String> before = image();
        FolderCheck.run(folder, findings);
        assertThat(image()).isEqualTo(before);
        assertThat(findings.toString()).contains("can be read and written", "files of a running database");
        assertThat(findings.hasProblems()).isFalse();
    }

    @Test
    void doctorCommandDoesNotCountASkippedCheckAsAProblem() {
        findings.unseen("user ann may not look into /srv/shared");
        assertThat(findings.hasProblems()).isFalse();
        assertThat(findings.toString())
                .contains("-> sudo lockstep doctor")
                .endsWith("no problem found, but not everything could be checked\n");
    }

    @Test
    void missingFolderIsReportedAsAProblem() {
        FolderCheck.run(folder.resolve("missing"), findings);
        assertThat(findings.toString()).startsWith("PROBLEM  there is no directory " + folder.resolve("missing"));
    }
}
