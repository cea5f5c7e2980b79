package dev.lockstep.interfaces.cli.heap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.it.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the size of the heap in JVMs that have the options of a node.
final class HeapSizingIT {
    private static final Path ROOT = Path.of("").toAbsolutePath();

    @Test
    void heapGrowsInABurstWithoutFillingWithGarbageAndShrinksAfterwards() throws Exception {
        String peak = run(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@target/node.options",
                "-XX:MaxRAM=8g",
                "-cp",
                "target/lockstep.jar:target/test-classes",
                HeapLoad.class.getName());

        assertThat(Integer.parseInt(peak.strip())).isBetween(HeapLoad.LIVE_MB, 4 * HeapLoad.LIVE_MB);
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:MaxRAM=200m, 0, 126",
        "-XX:MaxRAM=512m, 0, 206",
        "-XX:MaxRAM=512m, 3, 256",
        "-XX:MaxRAM=64g, 0, 2048",
        "-XX:MaxRAM=64g, 3, 2048",
        "-XX:MaxRAM=64g -XX:+UseSerialGC, 0, 2048",
        "-Xmx112m, 0, 112",
        "-Xmx112m -XX:+UseSerialGC, 3, 112",
        "-Xmx3g, 0, 3072"
    })
    void limitDependsOnTheMemoryTheFoldersAndTheOptionsOfTheUser(
            String options, int additionalFolders, long limitMb, @TempDir Path home) throws Exception {
        Path folders = Files.createDirectory(home.resolve("lockstep.d"));
        for (int i = 0; i < additionalFolders; i++) {
            Files.createFile(folders.resolve(i + ".toml"));
        }

        String flags = run(
                "env",
                "LOCKSTEP_CONFIG=" + home.resolve("lockstep.toml"),
                "LOCKSTEP_JAVA_OPTS=" + options + " -XX:+PrintFlagsFinal",
                "./lockstep",
                "node",
                "--version");

        assertThat(megabytes(flags, "MaxHeapSize")).isEqualTo(limitMb);
        assertThat(megabytes(flags, "MaxNewSize")).isLessThanOrEqualTo(limitMb / 3);
    }

    @ParameterizedTest
    @CsvSource({"512m, 384", "64g, 2048"})
    void limitOfAMirrorDependsOnTheMemory(String memory, long limitMb) throws Exception {
        String flags = run(
                "env",
                "LOCKSTEP_JAVA_OPTS=-XX:MaxRAM=" + memory + " -XX:+PrintFlagsFinal",
                "./lockstep",
                "mirror",
                "--help");

        assertThat(megabytes(flags, "MaxHeapSize")).isEqualTo(limitMb);
    }

    private static long megabytes(String flags, String name) {
        Matcher value = Pattern.compile(" " + name + " += (\\d+)").matcher(flags);
        assertThat(value.find()).as(name).isTrue();
        return Long.parseLong(value.group(1)) >> 20;
    }

    private static String run(String... command) throws Exception {
        Shell.Ended ended = Shell.run(ROOT, List.of(command), Duration.ofMinutes(2));
        assertThat(ended.code()).as(ended.output()).isZero();
        return ended.output();
    }
}
