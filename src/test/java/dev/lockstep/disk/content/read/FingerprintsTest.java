package dev.lockstep.disk.content.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FingerprintsTest {
    private static final int SIZE = 2_000_003;

    private final Fingerprints fingerprints = new Fingerprints();
    private final byte[] bytes = new byte[SIZE];

    private Content.File hashFirst() {
        new Random(1).nextBytes(bytes);
        Digest digest = hash(fingerprints.first(SIZE), bytes, 65_536);
        assertThat(digest).isEqualTo(Digest.of(Bytes.wrap(bytes.clone())));
        return new Content.File(digest, SIZE);
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 32_768, SIZE})
    void sameBytesAreRecognizedInPartsOfAnySize(int partBytes) {
        Content.File content = hashFirst();

        assertThat(hash(fingerprints.again(content), bytes, partBytes)).isEqualTo(content.digest());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32_767, 32_768, SIZE - 1})
    void changedBitIsFoundWithoutASecondSha256(int offset) {
        Content.File content = hashFirst();
        bytes[offset] ^= 1;
        Digest changed = Digest.of(Bytes.wrap(bytes));

        assertThat(hash(fingerprints.again(content), bytes, SIZE)).isNotIn(content.digest(), changed);
        fingerprints.forget(content.digest());
        assertThat(hash(fingerprints.again(content), bytes, SIZE)).isEqualTo(changed);
    }

    @ParameterizedTest
    @ValueSource(ints = {SIZE - 1, SIZE + 1})
    void changedLengthIsFound(int length) {
        Content.File content = hashFirst();

        assertThat(hash(fingerprints.again(content), Arrays.copyOf(bytes, length), SIZE))
                .isNotEqualTo(content.digest());
    }

    private static Digest hash(Fingerprints.Hashing hashing, byte[] all, int partBytes) {
        for (int at = 0; at < all.length; at += partBytes) {
            hashing.update().accept(ByteBuffer.wrap(all, at, Math.min(partBytes, all.length - at)));
        }
        return hashing.finish().get();
    }
}
