package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CompressionTest {
    private final byte[] text = "GET /shop/item HTTP/1.1 200\n".repeat(1000).getBytes(StandardCharsets.UTF_8);

    @Test
    void textIsCompressedAndDecompressedUnchanged() throws IOException {
        byte[] compressed = Compression.compress(text);

        assertThat(compressed.length).isLessThan(text.length / 10);
        assertThat(Compression.expand(compressed, text.length)).isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100_000})
    void incompressibleDataGrowsByOnlyOneByte(int size) throws IOException {
        byte[] noise = new byte[size];
        new Random(1).nextBytes(noise);

        byte[] compressed = Compression.compress(noise);

        assertThat(compressed).hasSize(size + 1);
        assertThat(Compression.expand(compressed, size)).isEqualTo(noise);
    }

    @Test
    void oversizedOrTruncatedMessageIsRefused() {
        byte[] compressed = Compression.compress(text);

        assertThatIOException().isThrownBy(() -> Compression.expand(compressed, text.length - 1));
        for (int length = 0; length < compressed.length; length++) {
            byte[] beginning = Arrays.copyOf(compressed, length);
            assertThatIOException().isThrownBy(() -> Compression.expand(beginning, text.length));
        }
    }
}
