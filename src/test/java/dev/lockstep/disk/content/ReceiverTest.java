package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a received file is verified and durable, because the sending peer relies on that.
final class ReceiverTest {
    private static final Bytes BYTES = Bytes.utf8("a content of some size");
    private static final Content.File CONTENT = new Content.File(Digest.of(BYTES), BYTES.size());

    @TempDir
    Path directory;

    private final List<String> calls = new ArrayList<>();
    private StoreFixture scene;
    private ContentStore store;

    @BeforeEach
    void open() throws IOException {
        scene = new StoreFixture(directory, root -> RecordedCalls.of(root, calls));
        store = scene.store;
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    /// A power loss can happen between any two steps. So the bytes must be synced before the rename, and the
    /// rename must be synced before `finish` returns.
    @Test
    void receivedFileIsFsyncedBeforeItIsRenamed() throws IOException {
        try (Receiver receiver = store.receive(CONTENT)) {
            receiver.write(BYTES.buffer());
            calls.clear();
            receiver.finish();
        }
        assertThat(calls).containsSubsequence("datasync", "rename", "fsyncDirectory");
        assertThat(store.staged().has(CONTENT.digest())).isTrue();
    }

    /// A single directory sync makes all renames durable before `finishTogether` returns.
    @Test
    void allFilesInABatchAreFsyncedBeforeTheFirstRename() throws IOException {
        Bytes other = Bytes.utf8("another content");
        try (Receiver one = store.receive(CONTENT);
                Receiver two = store.receive(new Content.File(Digest.of(other), other.size()))) {
            one.write(BYTES.buffer());
            two.write(other.buffer());
            one.verify();
            two.verify();
            calls.clear();
            Receiver.finishTogether(List.of(one, two));
        }
        assertThat(calls).containsSubsequence("datasync", "datasync", "rename", "rename", "fsyncDirectory");
        assertThat(calls.stream().filter("fsyncDirectory"::equals)).hasSize(1);
        assertThat(store.staged().has(Digest.of(other))).isTrue();
    }

    /// Another thread may have renamed the file without syncing the directory yet. `syncIfPresent` must therefore
    /// sync the directory itself.
    @Test
    void fsyncOfAStagedFileIncludesItsDirectory() throws IOException {
        assertThat(store.staged().syncIfPresent(CONTENT.digest())).isFalse();
        store.stage(CONTENT.digest(), BYTES);
        calls.clear();
        assertThat(store.staged().syncIfPresent(CONTENT.digest())).isTrue();
        assertThat(calls).containsSubsequence("datasync", "fsyncDirectory");
    }

    @Test
    void downloadIsRejectedAndDeletedIfItsDigestIsWrong() throws IOException {
        try (Receiver receiver = store.receive(CONTENT)) {
            receiver.write(Bytes.utf8("a content of same size").buffer());
            assertThatThrownBy(receiver::finish)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("do not match the expected digest");
        }
        assertThat(store.staged().has(CONTENT.digest())).isFalse();
        assertThat(directory.resolve("state/staged")).isEmptyDirectory();
    }

    /// Long runs of zeros become holes, even at the end of the file. Reading the file still returns the same
    /// bytes.
    @Test
    void longRunsOfZerosAreStoredAsSparseHoles() throws Exception {
        byte[] whole = new byte[4 << 20];
        whole[1_000_000] = 1;
        whole[1_999_999] = 2;
        Bytes bytes = Bytes.wrap(whole);
        Content.File content = new Content.File(Digest.of(bytes), whole.length);
        try (Receiver receiver = store.receive(content)) {
            for (int at = 0; at < whole.length; at += 300_000) {
                receiver.write(ByteBuffer.wrap(whole, at, Math.min(300_000, whole.length - at)));
            }
            receiver.finish();
        }
        Path staged = directory.resolve("state/staged").resolve(content.digest().toString());
        assertThat(staged).hasBinaryContent(whole);
        Process stat = new ProcessBuilder("stat", "-c", "%b", staged.toString()).start();
        String blocks = new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(Long.parseLong(blocks.strip()) * 512).isLessThan(1 << 20);
    }

    @Test
    void partiallyReceivedFileIsRejected() throws IOException {
        try (Receiver receiver = store.receive(CONTENT)) {
            receiver.write(BYTES.slice(0, 5).buffer());
            assertThatThrownBy(receiver::finish).isInstanceOf(IOException.class);
        }
        assertThat(store.staged().has(CONTENT.digest())).isFalse();
    }
}
