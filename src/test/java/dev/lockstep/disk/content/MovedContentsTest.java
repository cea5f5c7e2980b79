package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MovedContentsTest {
    private static final RelativePath HERE = RelativePath.of("hidden/history");

    @TempDir
    Path home;

    /// The test simulates a first attempt that was killed after it had copied one of the two files.
    @Test
    void movingTheVersionHistoryResumesAfterAnInterruption() throws Exception {
        Path from = Files.createDirectories(home.resolve("state/history"));
        Path to = Files.createDirectories(home.resolve("folder/hidden/history"));
        Files.writeString(from.resolve("one"), "one");
        Files.setLastModifiedTime(from.resolve("one"), FileTime.fromMillis(1000));
        Files.writeString(from.resolve("two"), "two");
        Files.writeString(to.resolve("two"), "two");
        Files.writeString(to.resolve(Staging.PART + "moved"), "o");
        try (NativeFolderRoot state = NativeFolderRoot.open(home.resolve("state"));
                NativeFolderRoot folder = NativeFolderRoot.open(home.resolve("folder"))) {
            MovedContents.move(state, ContentStore.HISTORY, folder, HERE);
            MovedContents.move(state, ContentStore.HISTORY, folder, HERE);
        }
        assertThat(from).doesNotExist();
        assertThat(to.toFile().list()).containsExactlyInAnyOrder("one", "two");
        assertThat(to.resolve("one")).hasContent("one");
        assertThat(Files.getLastModifiedTime(to.resolve("one")).toMillis()).isEqualTo(1000);
    }
}
