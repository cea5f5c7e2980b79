package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OldContentsTest {
    @TempDir
    Path directory;

    private StoreFixture scene;
    private ContentStore store;

    @BeforeEach
    void open() throws IOException {
        scene = new StoreFixture(directory, root -> root);
        store = scene.store;
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    private static Bytes content(int number) {
        return Bytes.utf8("content %3d".formatted(number));
    }

    private void keep(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            store.keepHistory(Digest.of(content(i)), content(i));
        }
    }

    private List<Integer> kept(int of) {
        return IntStream.range(0, of)
                .filter(i -> Files.exists(directory.resolve("state/history/" + Digest.of(content(i)))))
                .boxed()
                .toList();
    }

    @Test
    void stagedFileCanBeMovedToTheVersionHistory() throws IOException {
        Digest digest = Digest.of(content(1));
        store.stage(digest, content(1));
        store.staged().moveToHistory(digest);
        store.staged().moveToHistory(Digest.of(content(2)));

        assertThat(store.staged().has(digest)).isFalse();
        assertThat(kept(3)).containsExactly(1);
        assertThat(store.has(digest)).isTrue();
    }

    /// `moveToHistory` is called for every replaced revision, even if the revision was written to the folder. The
    /// call may mark a revision as never written (`wasPlaced` is false) only if its file was still in the staging
    /// directory.
    @Test
    void versionHistoryRecordsWhetherAFileVersionWasWrittenToTheFolder() throws IOException {
        Digest placed = aPlacedContent();
        store.staged().moveToHistory(placed);
        assertThat(store.old().after(null, 10_000)).anyMatch(one -> one.digest().equals(placed) && one.wasPlaced());
        store.stage(placed, content(0));
        store.staged().moveToHistory(placed);
        assertThat(store.old().after(null, 10_000)).anyMatch(one -> one.digest().equals(placed) && !one.wasPlaced());
    }

    /// Adds files to the history until one counts as having been in the folder (`wasPlaced`). That requires a
    /// ctime later than the creation of the `ContentStore`. The first files may not qualify, because the file
    /// system's clock can lag.
    private Digest aPlacedContent() throws IOException {
        for (int i = 0; ; i++) {
            keep(i);
            for (OldContent one : store.old().after(null, 10_000)) {
                if (one.wasPlaced()) {
                    return one.digest();
                }
            }
        }
    }

    @Test
    void corruptedFileVersionCannotBeOpened() throws IOException {
        Content.File content =
                new Content.File(Digest.of(content(0)), content(0).size());
        keep(1);
        try (OpenContent open = store.open(content.digest(), ContentCheck.ALL_BYTES)) {
            assertThat(open).isNotNull();
        }
        Files.writeString(directory.resolve("state/history/" + content.digest()), "content  1!");
        assertThat(store.open(content.digest(), ContentCheck.ALL_BYTES)).isNull();
    }

    @Test
    void temporaryDownloadLeavesNoFileInTheStagingDirectory() throws IOException {
        Content.File content =
                new Content.File(Digest.of(content(0)), content(0).size());
        try (Receiver receiver = store.receive(content)) {
            receiver.write(content(0).buffer());
            try (OpenContent open = receiver.finishUnnamed()) {
                ByteBuffer read = ByteBuffer.allocate(20);
                open.read(read, 0);
                assertThat(Bytes.copyOf(read.flip())).isEqualTo(content(0));
            }
        }
        assertThat(directory.resolve("state/staged")).isEmptyDirectory();
    }
}
