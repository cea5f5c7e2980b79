package dev.lockstep.replication.replica;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures the periodic work of an idle node, on a real folder of 10,000 files in 100 directories.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(1)
@Warmup(iterations = 5, time = 2)
@Measurement(iterations = 5, time = 2)
public class FolderBenchmark {
    private static final int DIRECTORIES = 100;
    private static final int FILES = 100;

    private final Path home;
    private final SoloFolder solo;

    public FolderBenchmark() {
        try {
            home = Files.createTempDirectory("lockstep-benchmark");
            solo = new SoloFolder(home);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Setup
    public void fill() throws IOException {
        for (int directory = 0; directory < DIRECTORIES; directory++) {
            Path at = Files.createDirectory(solo.folder.resolve("directory" + directory));
            for (int file = 0; file < FILES; file++) {
                Files.writeString(at.resolve("file" + file), "text " + file);
            }
        }
        solo.start();
    }

    @TearDown
    public void remove() throws Exception {
        solo.stop();
        try (var files = Files.walk(home)) {
            for (Path one : files.toList().reversed()) {
                Files.delete(one);
            }
        }
    }

    /// Measures the full rescan, which finds changes that caused no inotify event.
    @Benchmark
    public void scanUnchanged() {
        solo.replica().barrier(true).join();
    }
}
