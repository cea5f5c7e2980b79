package dev.lockstep.cluster.consensus.ratis.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotWriterTest {
    @Test
    void snapshotChecksumIsComputedCorrectlyWithoutMemoryMapping(@TempDir Path home) throws IOException {
        byte[] content = new byte[3_000_000];
        new Random(1).nextBytes(content);
        Path file = Files.write(home.resolve("snapshot"), content);

        MD5Hash checksum = SnapshotWriter.md5(file);

        assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain(file.toString());
        assertThat(checksum).isEqualTo(MD5FileUtil.computeMd5ForFile(file.toFile()));
    }
}
