package dev.lockstep.interfaces.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.MemoryIndexStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UndoneKeeperTest {
    @TempDir
    Path home;

    private final List<NativeFolderRoot> roots = new ArrayList<>();

    @AfterEach
    void closeRoots() {
        roots.forEach(NativeFolderRoot::close);
    }

    @Test
    void backupsOfRevertedFilesAreKeptEvenAboveTheSizeLimit() throws IOException {
        Path copy = copy("2020-01-01_00.00.00/film");
        try (RandomAccessFile sparse = new RandomAccessFile(copy.toFile(), "rw")) {
            sparse.setLength(UndoneKeeper.BYTES_MAX + 1);
        }
        UndoneKeeper keeper = keeper(Duration.ZERO, Duration.ofDays(4000));

        var _ = keeper.round();
        assertThat(keeper.status().isLarge()).isTrue();
        assertThat(keeper.status().files()).isEqualTo(1);

        Files.delete(copy);
        var _ = keeper.round();
        assertThat(keeper.status().isLarge()).isFalse();
    }

    @Test
    void backupsOfRevertedFilesExpireAtTheConfiguredAge() throws IOException {
        Path copy = copy("2020-01-01_00.00.00/site/page");

        var _ = keeper(Duration.ofDays(30), Duration.ofDays(29)).round();
        assertThat(copy).exists();

        var _ = keeper(Duration.ofDays(30), Duration.ofDays(31)).round();
        assertThat(home.resolve("state/undone")).isEmptyDirectory();
    }

    private Path copy(String path) throws IOException {
        Path copy = home.resolve("state/undone").resolve(path);
        Files.createDirectories(copy.getParent());
        return Files.writeString(copy, "text");
    }

    private UndoneKeeper keeper(Duration ageMax, Duration age) throws IOException {
        NativeFolderRoot folder = NativeFolderRoot.open(Files.createDirectories(home.resolve("folder")));
        NativeFolderRoot state = NativeFolderRoot.open(home.resolve("state"));
        roots.addAll(List.of(folder, state));
        ContentStore contents = new ContentStore(
                state,
                ContentStore.STAGED,
                ContentStore.HISTORY,
                folder,
                new FolderIndex(new MemoryIndexStore()),
                InstantSource.system());
        UndoneFiles undone = new UndoneFiles(folder, state, contents, InstantSource.system());
        return new UndoneKeeper(undone, home.resolve("state/undone"), () -> ageMax, _ -> age, _ -> true, () -> 0);
    }
}
