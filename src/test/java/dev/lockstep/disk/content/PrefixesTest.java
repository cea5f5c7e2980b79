package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests three revisions of a growing file that share one file in the history.
final class PrefixesTest {
    private static final List<Content.File> REVISIONS = Stream.of("a", "ab", "abc")
            .map(text -> new Content.File(Digest.of(Bytes.utf8(text)), text.length()))
            .toList();

    @TempDir
    private Path home;

    private StoreFixture scene;
    private Path shared;

    @BeforeEach
    void grow() throws IOException {
        scene = new StoreFixture(home, root -> root);
        Files.writeString(home.resolve("state/copy"), "abc");
        try (NativeFolderRoot state = NativeFolderRoot.open(home.resolve("state"))) {
            RelativePath copy = RelativePath.of("copy");
            shared = home.resolve("state/"
                    + new Prefixes(List.of(new Location(state, ContentStore.HISTORY, false)))
                            .add(new Location(state, copy, false), Objects.requireNonNull(state.stat(copy)), REVISIONS)
                            .path());
        }
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    @Test
    void removingTheLongestFileVersionRemovesShorterVersionsSharingItsStorage() throws IOException {
        assertThat(scene.store.old().after(null, 10_000))
                .extracting(OldContent::diskBytes)
                .containsExactlyInAnyOrder(4096L, 0L, 0L);

        scene.store.old().remove(REVISIONS.getFirst().digest());
        assertThat(Verified.isWhole(scene.store, REVISIONS.getFirst())).isFalse();
        assertThat(Verified.isWhole(scene.store, REVISIONS.get(1))).isTrue();

        scene.store.old().remove(REVISIONS.getLast().digest());
        assertThat(scene.store.old().after(null, 10_000)).isEmpty();
        assertThat(home.resolve("state/history")).isEmptyDirectory();
    }

    @Test
    void versionHistoryKeepsAStoredFileIfDataWasJustAppended() throws IOException {
        assertThat(scene.store.old().after(null, 10_000)).hasSize(3);
        Files.writeString(shared, "d", StandardOpenOption.APPEND);

        scene.store.old().remove(REVISIONS.getLast().digest());

        assertThat(shared).hasContent("abcd");
    }

    @Test
    void oldFileVersionsAreNotServedIfTheirStoredCopyIsDamaged() throws IOException {
        Files.writeString(shared, "Xbc");

        assertThat(Verified.isWhole(scene.store, REVISIONS.getFirst())).isFalse();
        assertThat(scene.store.recheck(REVISIONS.getLast().digest())).isFalse();
        assertThat(scene.store.has(REVISIONS.getFirst().digest())).isFalse();
    }
}
