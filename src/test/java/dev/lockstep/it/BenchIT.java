package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class BenchIT {
    @TempDir
    private Path home;

    @Test
    void benchAlsoMeasuresTheLocalDiskAndLeavesNoFiles() throws Exception {
        Shell.Ended bench = Launch.command(home, "bench", "--edits", "5", "--files", "150", "--large", "9");
        assertThat(bench.output())
                .containsPattern("150 files of 4 KiB +[0-9.]+ s +[0-9.]+ s\n")
                .containsPattern("a small edit +[0-9.]+ ms .* +[0-9.]+ ms .*\n")
                .containsPattern("a file of 9 MiB +[0-9.]+ s +[0-9.]+ s\n")
                .containsPattern("one byte changed in it +[0-9.]+ s\n");
        assertThat(bench.code()).isZero();
        assertThat(home).isEmptyDirectory();
    }
}
