package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.replication.watch.Echo;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.InotifyWatcher;
import dev.lockstep.replication.watch.WatchState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a replica with a real inotify watcher. No rescan runs after the start, so each edit needs its event.
final class IgnoredTreesTest {
    @TempDir
    private Path home;

    private final Queue<Hint> hints = new ConcurrentLinkedQueue<>();
    private SoloFolder solo;
    private NativeFolderRoot root;
    private InotifyWatcher watcher;

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        Files.createDirectories(at("app/cache/a/b"));
        Files.writeString(at("app/index"), "page");
        Files.writeString(at(".lockstepignore"), "/app/cache/\n");
        root = NativeFolderRoot.open(solo.folder);
        Echo echo = new Echo(solo.state.resolve("staged"), _ -> false, _ -> false);
        watcher = new InotifyWatcher(root, Files.createDirectory(home.resolve("barrier")), echo, hints::add);
        solo.refreshWatch = watcher::refresh;
        solo.beforeStart = replica -> {
            watcher.start(replica.watchScope());
            assertThat(watcher.state().directories()).isEqualTo(2);
        };
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        watcher.close();
        root.close();
        solo.close();
    }

    @Test
    void watchesFollowTheRulesInBothDirections() throws IOException {
        Files.createDirectories(at("app/cache/new"));
        awaitWatches(2);
        solo.peerEdits(".lockstepignore", "*.log\n");
        awaitWatches(6);
        assertEditIsCommitted("app/cache/a/b/file");

        Files.writeString(Files.createDirectories(at("logs/old")).resolve("a.log"), "line");
        awaitWatches(8);
        Files.writeString(at(".lockstepignore"), "logs/\ncache/\n");
        awaitWatches(6);
        assertEditIsCommitted("app/cache/a/b/file");
        Files.move(at("app"), at("site"));
        awaitWatches(6);
        assertEditIsCommitted("site/cache/a/b/file");
    }

    @Test
    void watchesFollowRenames() throws IOException {
        Files.move(at("app"), at("site"));
        awaitWatches(5);
        assertEditIsCommitted("site/cache/a/b/file");

        Files.createDirectory(at("app"));
        awaitWatches(6);
        Files.move(at("site/cache"), at("app/cache"));
        awaitWatches(3);
    }

    @Test
    void ignoredDirectoryIsWatchedWhileItIsReplicated() throws IOException {
        solo.peerMakesDirectory("app/cache");
        solo.peerCreates("app/cache/file", "from a peer");
        awaitWatches(3);
        assertEditIsCommitted("app/cache/file");

        solo.peerDeletes("app/cache/file");
        solo.peerDeletes("app/cache");
        awaitWatches(2);
    }

    private void awaitWatches(int count) {
        solo.untilOtherThread(() -> {
            sync();
            return watcher.state().equals(new WatchState(count, null));
        });
        sync();
    }

    private void assertEditIsCommitted(String path) throws IOException {
        String content = "edit " + solo.logIndex();
        Files.writeString(at(path), content);
        sync();
        assertThat(solo.entry(path).content()).isEqualTo(SoloFolder.file(content));
    }

    private void sync() {
        watcher.drain().join();
        while (!hints.isEmpty()) {
            solo.replica().hint(hints.remove());
        }
        solo.barrier(false);
    }

    private Path at(String path) {
        return solo.folder.resolve(path);
    }
}
