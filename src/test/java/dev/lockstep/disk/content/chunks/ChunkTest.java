package dev.lockstep.disk.content.chunks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.OpenBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests the chunk boundaries that content-defined chunking produces.
final class ChunkTest {
    private static final int BYTES = 16 << 20;

    private final byte[] bytes = new byte[BYTES];

    ChunkTest() {
        new Random(3).nextBytes(bytes);
    }

    @Test
    void chunkBoundariesDoNotDependOnEarlierChunks() throws IOException {
        List<Chunk> all = cut(bytes, 0);
        assertThat(all.stream().mapToInt(Chunk::length).sum()).isEqualTo(BYTES);
        assertThat(all).hasSizeBetween(BYTES / Chunk.LENGTH_MAX, BYTES / Chunk.LENGTH_MAX * 8);
        assertThat(cut(bytes, all.getFirst().length())).isEqualTo(all.subList(1, all.size()));
        int at = 0;
        for (Chunk chunk : all) {
            assertThat(chunk.is(Bytes.wrap(Arrays.copyOfRange(bytes, at, at + chunk.length()))))
                    .isTrue();
            at += chunk.length();
        }
    }

    /// The bytes after a change are split into the same chunks as before, even if an insertion has shifted them.
    @Test
    void insertingOrChangingOneByteChangesAtMostTwoChunks() throws IOException {
        List<Chunk> before = cut(bytes, 0);
        byte[] longer = new byte[BYTES + 1];
        System.arraycopy(bytes, 0, longer, 1, BYTES);
        assertThat(news(before, cut(longer, 0))).isLessThanOrEqualTo(2);

        byte[] other = bytes.clone();
        other[BYTES / 2] ^= 1;
        assertThat(news(before, cut(other, 0))).isBetween(1, 2);
    }

    /// A file is split either while it is being hashed, or later when a peer asks for its chunks. Both methods
    /// must produce the same chunks.
    @Test
    void fileYieldsTheSameChunksWhetherSplitDuringHashingOrLater() throws IOException {
        KnownChunks known = new KnownChunks();
        KnownChunks.Cutting cutting = known.begin(BYTES).orElseThrow();
        Random random = new Random(4);
        for (int at = 0, length; at < BYTES; at += length) {
            length = Math.min(BYTES - at, 1 + random.nextInt(300_000));
            cutting.take(ByteBuffer.wrap(bytes, at, length));
        }
        Digest digest = Digest.of(Bytes.wrap(bytes));
        cutting.end(digest);

        List<Chunk> all = cut(bytes, 0);
        assertThat(known.of(digest, 0, BYTES)).isEqualTo(all);
        assertThat(known.of(digest, all.getFirst().length(), BYTES)).isEqualTo(all.subList(1, all.size()));
        assertThat(known.of(digest, 1, BYTES)).as("no chunk begins at offset 1").isEmpty();
        assertThat(known.of(Digest.of(Bytes.EMPTY), 0, BYTES)).isEmpty();
    }

    private static int news(List<Chunk> before, List<Chunk> now) {
        HashSet<Chunk> added = new HashSet<>(now);
        before.forEach(added::remove);
        return added.size();
    }

    private static List<Chunk> cut(byte[] content, long from) throws IOException {
        Bytes bytes = Bytes.wrap(content);
        return Chunk.cut(new OpenBytes(Digest.of(Bytes.EMPTY), bytes), from, content.length);
    }
}
