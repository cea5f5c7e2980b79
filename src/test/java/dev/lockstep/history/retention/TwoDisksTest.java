package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.HistoryMover;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a history that is partly inside the folder, and partly in a state directory on another disk.
@SuppressWarnings("NullAway.Init") // open() creates the store before each test
final class TwoDisksTest {
    private static final int BLOCK = 4096;
    private static final int VERSIONS = 20;

    @TempDir
    private Path directory;

    private final Edited edited = new Edited();
    private final List<Digest> versions = new ArrayList<>();
    private NativeFolderRoot folder;
    private NativeFolderRoot state;
    private RocksIndexStore index;
    private SmallDisk folderDisk;
    private SmallDisk stateDisk;
    private ContentStore store;
    private HistoryMover mover;

    @BeforeEach
    void open() throws IOException {
        for (String part : List.of("folder/staged", "folder/history", "state/history")) {
            Files.createDirectories(directory.resolve(part));
        }
        folder = NativeFolderRoot.open(directory.resolve("folder"));
        state = NativeFolderRoot.open(directory.resolve("state"));
        index = RocksIndexStore.open(directory.resolve("index"));
        folderDisk = new SmallDisk(folder, 1_000 * BLOCK);
        stateDisk = new SmallDisk(state, 21 * BLOCK);
        store = new ContentStore(
                folderDisk.root(),
                ContentStore.STAGED,
                ContentStore.HISTORY,
                Optional.of(new Location(stateDisk.root(), ContentStore.HISTORY, false)),
                folder,
                new FolderIndex(index),
                InstantSource.system());
        mover = store.mover().orElseThrow();
        for (int i = 0; i <= VERSIONS; i++) {
            String text = (i + " ").repeat(BLOCK).substring(0, BLOCK);
            edited.write("file", text, System.currentTimeMillis());
            if (i < VERSIONS) {
                store.keepHistory(Edited.digest(text), Edited.bytes(text));
                versions.add(Edited.digest(text));
            }
        }
    }

    @AfterEach
    void close() throws IOException {
        index.close();
        state.close();
        folder.close();
    }

    private long count(String disk) {
        return versions.stream()
                .filter(one -> Files.exists(directory.resolve(disk + "/history/" + one)))
                .count();
    }

    private void prune() throws IOException {
        InstantSource later = () -> Instant.now().plus(Duration.ofMinutes(10));
        Pruner.Holds holds = new Pruner.Holds(
                new AwaitedContents(edited.catalog, store.inFolder(), () -> CompletableFuture.completedFuture(true)),
                () -> false,
                _ -> Set.of());
        boolean _ = new Pruner(
                        edited.catalog,
                        store,
                        new FolderIndex(index),
                        () -> Retention.DEFAULT,
                        holds,
                        later,
                        nanos -> Duration.between(Instant.EPOCH.plusNanos(nanos), later.instant()))
                .reclaimSpace(0);
    }

    @Test
    void versionsThatDoNotFitInHalfOfTheStateDiskStayInTheFolder() throws IOException {
        var _ = mover.round();
        prune();

        assertThat(count("state")).isEqualTo(10);
        assertThat(count("folder")).isEqualTo(10);
        for (Digest version : versions) {
            assertThat(store.has(version)).isTrue();
        }
    }

    @Test
    void fullFolderPrunesOnlyItsOwnVersions() throws IOException {
        var _ = mover.round();
        Files.write(directory.resolve("folder/filler"), new byte[(int) folderDisk.freeBytes()]);
        prune();

        assertThat(count("state")).isEqualTo(10);
        assertThat(count("folder")).isEqualTo(5);
    }

    @Test
    void fullStateDiskPrunesOnlyItsOwnVersions() throws IOException {
        var _ = mover.round();
        Files.write(directory.resolve("state/filler"), new byte[(int) stateDisk.freeBytes()]);
        prune();

        assertThat(count("state")).isEqualTo(8);
        assertThat(count("folder")).isEqualTo(10);
    }

    @Test
    void erasureFindsAndRemovesVersionsOnBothDisks() throws IOException {
        var _ = mover.round();
        List<Digest> found = new ArrayList<>();
        assertThat(store.erasable().forEach(found::add)).isTrue();
        assertThat(found).containsExactlyInAnyOrderElementsOf(versions);

        for (Digest version : versions) {
            store.erasable().erase(version);
        }

        assertThat(count("state") + count("folder")).isZero();
    }

    @Test
    void damagedVersionIsNotMovedAndIsReportedAsLost() throws IOException {
        stateDisk.sizeBytes = 500 * BLOCK;
        Files.writeString(directory.resolve("folder/history/" + versions.getFirst()), "damaged");

        var _ = mover.round();

        assertThat(count("state")).isEqualTo(VERSIONS - 1);
        assertThat(store.files().takeLost()).containsExactly(versions.getFirst());
    }

    @Test
    void deletionIsNoticedEvenIfTheDirectoryRemains() throws IOException {
        var _ = mover.round();
        store.files().clearDeleted();
        var _ = mover.round();
        assertThat(store.files().isDeleted()).isFalse();

        for (var file : folder.list(ContentStore.HISTORY)) {
            folder.unlink(ContentStore.HISTORY.child(file.name()));
        }
        var _ = mover.round();

        assertThat(store.files().isDeleted()).isTrue();
    }
}
