package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a staged or history file is verified only once, unless it changes.
final class StoredFilesTest {
    @TempDir
    Path directory;

    private final AtomicInteger opened = new AtomicInteger();
    private final CompletableFuture<Boolean> mayRead = new CompletableFuture<>();

    /// Counts how often a file is opened for reading, and blocks each such call until [#mayRead] completes.
    private FolderRoot counting(FolderRoot real) {
        return (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(), new Class<?>[] {FolderRoot.class}, (_, method, arguments) -> {
                    if (method.getName().equals("openRead")) {
                        opened.incrementAndGet();
                        mayRead.join();
                    }
                    return method.invoke(real, arguments);
                });
    }

    private Digest keep(byte[] content) throws IOException {
        Digest digest = Digest.of(Bytes.wrap(content));
        Files.write(directory.resolve("state/history/" + digest), content);
        return digest;
    }

    @Test
    void damagedOldContentIsNotRead() throws IOException {
        try (StoreFixture scene = new StoreFixture(directory, root -> root)) {
            Bytes text = Bytes.utf8("an old version");
            Content.File old = new Content.File(keep(text.unsafeArray()), text.size());
            assertThat(scene.store.readOld(old)).contains(text);

            Files.writeString(directory.resolve("state/history/" + old.digest()), "an odd version");

            assertThat(scene.store.readOld(old)).isEmpty();
        }
    }

    @Test
    void concurrentLookupsReadALargeFileOnlyOnce() throws Exception {
        try (StoreFixture scene = new StoreFixture(directory, this::counting)) {
            Digest large = keep(new byte[(int) Staging.PROMPT_BYTES_MAX + 1]);
            List<FutureTask<Boolean>> answers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                answers.add(new FutureTask<>(() -> scene.store.has(large)));
                Thread asking = Thread.ofPlatform().daemon().start(answers.getLast());
                Awaitility.await()
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> asking.getState() == Thread.State.WAITING);
            }
            mayRead.complete(true);

            for (FutureTask<Boolean> answer : answers) {
                assertThat(answer.get()).isTrue();
            }
            assertThat(opened).hasValue(1);
        }
    }

    @Test
    void verificationCacheHoldsAHundredThousandFiles() throws IOException {
        mayRead.complete(true);
        try (StoreFixture scene = new StoreFixture(directory, this::counting)) {
            List<Digest> first = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                first.add(keep(new byte[i]));
                assertThat(scene.store.has(first.getLast())).isTrue();
            }
            for (int i = 0; i < 100_000; i++) {
                scene.store
                        .files()
                        .remember(
                                Digest.of(Bytes.utf8("other " + i)),
                                new Stamp(Kind.FILE, 0, i, 0, 1, 0, 0, 0600, 1, 0, 0));
            }
            opened.set(0);

            for (Digest digest : first) {
                assertThat(scene.store.has(digest)).isTrue();
            }
            assertThat(opened.get())
                    .as("files that were read again; a few may have been evicted from the cache")
                    .isLessThan(5);
        }
    }

    @Test
    void oldFileVersionIsDiscardedIfCorruptedAfterItsChecksumWasVerified() throws IOException {
        mayRead.complete(true);
        try (StoreFixture scene = new StoreFixture(directory, this::counting)) {
            Digest digest = keep(new byte[10]);
            assertThat(scene.store.has(digest)).isTrue();
            Files.write(directory.resolve("state/history/" + digest), new byte[9]);

            assertThat(scene.store.has(digest)).isFalse();
            assertThat(scene.store.files().takeLost()).containsExactly(digest);
        }
    }
}
