package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.index.Inode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the cache of small file contents that have arrived in the Raft log but have not been written to the
/// folder yet.
final class InlineContentsTest {
    private static final Bytes BYTES = Bytes.utf8("just committed");
    private static final Content.File CONTENT = new Content.File(Digest.of(BYTES), BYTES.size());

    /// A client that has just written a file through the API must be able to read it back immediately.
    @Test
    void fileDataIsReadableFromMemoryBeforeBeingWrittenToDisk(@TempDir Path directory) throws IOException {
        try (StoreFixture scene = new StoreFixture(directory, UnaryOperator.identity())) {
            scene.store.inline().add(CONTENT.digest(), BYTES, 5);

            try (OpenContent open =
                    Objects.requireNonNull(scene.store.open(CONTENT.digest(), ContentCheck.ALL_BYTES))) {
                ByteBuffer read = ByteBuffer.allocate(20);
                open.read(read, 5);
                assertThat(Bytes.copyOf(read.flip())).isEqualTo(Bytes.utf8("committed"));
            }
            assertThat(scene.store.isOnDisk(CONTENT.digest())).isFalse();

            scene.store.inline().forgetUpTo(5);
            assertThat(scene.store.has(CONTENT.digest())).isFalse();
        }
    }

    @Test
    void memoryCacheEvictsTheOldestFileDataWhenFull() {
        InlineContents contents = new InlineContents();
        Bytes large = Bytes.wrap(new byte[10 << 20]);
        contents.add(CONTENT.digest(), BYTES, 1);
        contents.add(Digest.of(large), large, 2);
        assertThat(contents.takeSurplus()).isNull();

        Bytes larger = Bytes.wrap(new byte[11 << 20]);
        contents.add(Digest.of(larger), larger, 3);
        assertThat(Objects.requireNonNull(contents.takeSurplus()).getValue()).isEqualTo(BYTES);
        assertThat(Objects.requireNonNull(contents.takeSurplus()).getValue()).isEqualTo(large);
        assertThat(contents.takeSurplus()).isNull();
    }

    /// Evicting a file content that is not in the folder yet is expensive. The content would have to be saved to
    /// disk, and read back later.
    @Test
    void cacheFirstEvictsFileContentThatIsAlreadyOnDisk() {
        InlineContents contents = new InlineContents();
        Bytes large = Bytes.wrap(new byte[10 << 20]);
        Bytes larger = Bytes.wrap(new byte[11 << 20]);
        contents.add(CONTENT.digest(), BYTES, 1);
        contents.add(Digest.of(large), large, 2);
        contents.placed(Digest.of(large), Inode.ROOT);
        contents.add(Digest.of(larger), larger, 3);

        assertThat(contents.takeSurplus()).isNull();
        assertThat(contents.get(CONTENT.digest())).isEqualTo(BYTES);
        assertThat(contents.get(Digest.of(large))).isNull();
    }
}
