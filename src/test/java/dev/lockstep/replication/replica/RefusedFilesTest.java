package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.transfer.FullPeers;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests files that the other nodes refuse because their disks are full. Such files must not delay later files.
final class RefusedFilesTest {
    private static final String LARGE = "x".repeat(Limits.INLINE_BYTES_MAX + 1);

    @TempDir
    private Path home;

    private final FullPeers peers = new FullPeers();
    private SoloFolder solo;

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        solo.peers = _ -> peers;
        Files.createDirectory(solo.folder.resolve("album"));
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void smallFileIsCommittedWhilePeersRefuseLargeFiles() throws IOException {
        save("album/one", LARGE + 1);
        save("album/two", LARGE + 2);
        laterFileIsCommitted();
    }

    @Test
    void laterFileIsCommittedEvenIfPeersRefuseTwoIdenticalFiles() throws IOException {
        save("album/one", LARGE);
        save("album/two", LARGE);
        laterFileIsCommitted();
    }

    @Test
    void filesRefusedByPeersDoNotBlockCommitsAfterADirectoryRename() throws IOException {
        save("album/one", LARGE + 1);
        save("album/two", LARGE + 2);
        Files.move(solo.folder.resolve("album"), solo.folder.resolve("renamed"));
        solo.replica().hint(new Hint.Moved(RelativePath.of("album"), RelativePath.of("renamed")));
        refuseFor(10);
        laterFileIsCommitted();
    }

    @Test
    void newDirectoryDoesNotBlockLaterCommitsIfPeersRefuseItsFiles() throws IOException {
        Files.createDirectories(solo.folder.resolve("new/thumbnails"));
        for (int i = 0; i < 3; i++) {
            Files.writeString(solo.folder.resolve("new/" + i), LARGE + i);
            Files.writeString(solo.folder.resolve("new/thumbnails/" + i), "small " + i);
        }
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("new")));
        solo.turn();
        laterFileIsCommitted();
    }

    private void laterFileIsCommitted() throws IOException {
        save("later", "small");
        refuseFor(5);
        assertThat(solo.recorded("later")).isNotNull();
    }

    private void refuseFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            peers.answer();
            solo.pass(Duration.ofSeconds(1));
        }
    }

    private void save(String path, String content) throws IOException {
        Files.writeString(solo.folder.resolve(path), content);
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED));
        solo.pass(Duration.ofMillis(100));
    }
}
