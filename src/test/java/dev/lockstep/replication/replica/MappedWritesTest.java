package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests writes through `mmap` on tmpfs, which do not change the stat data of the file.
class MappedWritesTest {
    private SoloFolder solo;

    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            return Files.createTempDirectory(Path.of("/dev/shm"), "mapped");
        }
    }

    @BeforeEach
    void open(@TempDir(factory = InMemory.class) Path home) throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    /// Replicates the file `f`, and then edits it through a mapping.
    ///
    /// @return the new content
    private String editUnnoticed(int bytes) throws IOException {
        Path file = Files.writeString(solo.folder.resolve("f"), "a".repeat(bytes));
        solo.start();
        try (Arena arena = Arena.ofConfined();
                FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            MemorySegment mapped = channel.map(MapMode.READ_WRITE, 0, bytes, arena);
            // Only the first access to a page can change the stat data.
            mapped.set(ValueLayout.JAVA_BYTE, 0, mapped.get(ValueLayout.JAVA_BYTE, 0));
            solo.pass(Duration.ofSeconds(5));
            solo.awaitSettled();
            mapped.set(ValueLayout.JAVA_BYTE, 0, (byte) 'b');
        }
        solo.awaitSettled();
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("a".repeat(bytes)));
        return Files.readString(file);
    }

    private void awaitCommitted(String content) {
        solo.until(() -> solo.catalog
                .read(view -> view.find(RelativePath.of("f")))
                .filter(entry -> entry.content().equals(SoloFolder.file(content)))
                .isPresent());
        solo.awaitSettled();
        assertThat(solo.folder.resolve("f")).hasContent(content);
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_100_000})
    void scrubTreatsAMappedWriteAsAnEdit(int bytes) throws Exception {
        String edited = editUnnoticed(bytes);
        solo.startScrub();
        solo.untilOtherThread(() -> !solo.scrub().progress().isRunning());
        assertThat(solo.scrub().progress().damaged()).isEmpty();
        awaitCommitted(edited);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_100_000})
    void mappedWriteIsReplicatedWhenTheFileIsClosed(int bytes) throws Exception {
        String edited = editUnnoticed(bytes);
        solo.replica().hint(new Hint.Dirty(RelativePath.of("f"), Hint.Cause.CLOSED));
        awaitCommitted(edited);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_100_000})
    void mappedWriteSurvivesADeletionOnAnotherServer(int bytes) throws Exception {
        String edited = editUnnoticed(bytes);
        solo.peerDeletes("f");
        awaitCommitted(edited);
    }
}
