package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that `sync` covers changed files whose paths no inotify event names. The tests deliver exactly the events
/// that inotify would report, and never scan the folder.
final class HiddenChangesTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void open() throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"replaced", "deleted", "deleted with its directory"})
    void syncCommitsAWriteThroughAHardLinkThatIsGoneBeforeItIsRead(String fate) throws Exception {
        Path directory = Files.createDirectory(solo.folder.resolve("d"));
        Path link = Files.createLink(directory.resolve("link"), Files.writeString(solo.folder.resolve("f"), "old"));
        solo.start();

        Files.writeString(link, "written through the link");
        hint("d/link", Hint.Cause.MODIFIED);
        hint("d/link", Hint.Cause.CLOSED);
        if (fate.equals("replaced")) {
            Files.move(Files.writeString(home.resolve("new"), "another file"), link, StandardCopyOption.ATOMIC_MOVE);
            hint("d/link", Hint.Cause.MOVED_IN);
        } else {
            Files.delete(link);
            hint("d/link", Hint.Cause.DELETED);
        }
        if (fate.endsWith("directory")) {
            Files.delete(directory);
            hint("d", Hint.Cause.DELETED);
        }
        solo.barrier(false);

        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("written through the link"));
    }

    /// A program renames a directory over an empty one, and the node writes a new file to that path before it gets
    /// the event. The node's own rename of the file into the folder causes no hint.
    @Test
    void syncCommitsAFileThatTheNodeWroteIntoTheSuccessorOfItsDirectory() throws Exception {
        Path replaced = Files.createDirectory(solo.folder.resolve("replaced"));
        Path successor = Files.createDirectory(solo.folder.resolve("successor"));
        solo.start();
        // A rename just after the first scan would repeat that scan anyway.
        solo.pass(Duration.ofSeconds(2));

        Files.move(successor, replaced, StandardCopyOption.ATOMIC_MOVE);
        solo.peerCreates("replaced/f", "text");
        solo.until(() -> Files.exists(replaced.resolve("f")));
        solo.replica().hint(new Hint.Moved(RelativePath.of("successor"), RelativePath.of("replaced")));
        solo.barrier(false);

        assertThat(solo.files()).isEqualTo(Map.of("replaced/f", "text"));
        assertThat(solo.entry("replaced/f").content()).isEqualTo(SoloFolder.file("text"));
    }

    private void hint(String path, Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), cause));
    }
}
