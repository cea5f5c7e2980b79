package dev.lockstep.disk.content.chunks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.OpenBytes;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/// Measures the work that is done for every byte of a large file, on 64 MiB in memory.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(1)
@Warmup(iterations = 2, time = 2)
@Measurement(iterations = 5, time = 2)
public class ChunkBenchmark {
    private final Bytes content;

    public ChunkBenchmark() {
        byte[] bytes = new byte[64 << 20];
        new Random(1).nextBytes(bytes);
        content = Bytes.wrap(bytes);
    }

    @Benchmark
    public List<Chunk> cutIntoChunks() throws IOException {
        return Chunk.cut(new OpenBytes(Digest.of(Bytes.EMPTY), content), 0, content.size());
    }

    @Benchmark
    public Digest digest() {
        return Digest.of(content);
    }
}
