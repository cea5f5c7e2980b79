package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.MemoryIndexStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WitnessStoreTest implements WitnessStore.Servers {
    private static final Bytes BYTES = Bytes.utf8("for the server that is away");
    private static final Digest DIGEST = Digest.of(BYTES);

    private NativeFolderRoot state;
    private ContentStore store;
    private WitnessStore witnessStore;
    private boolean areAnswering = true;
    private boolean lackNothing;
    private boolean haveIt;
    private boolean isClaimed;

    @BeforeEach
    void receive(@TempDir Path home) throws IOException {
        state = NativeFolderRoot.open(home);
        state.mkdir(ContentStore.STAGED, 0700);
        state.mkdir(ContentStore.HISTORY, 0700);
        store = new ContentStore(
                state,
                ContentStore.STAGED,
                ContentStore.HISTORY,
                state,
                new FolderIndex(new MemoryIndexStore()),
                InstantSource.system());
        store.stage(DIGEST, BYTES);
        witnessStore = new WitnessStore(store, this);
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Override
    public Set<Digest> everywhere(List<Digest> contents) {
        return haveIt ? Set.copyOf(contents) : Set.of();
    }

    @Override
    public boolean lackNothing() {
        return lackNothing;
    }

    @Override
    public boolean areAnswering() {
        return areAnswering;
    }

    private boolean isKeptAfter(int rounds) throws Exception {
        for (int i = 0; i < rounds; i++) {
            witnessStore.round();
        }
        return store.has(DIGEST);
    }

    @Test
    void witnessKeepsFileDataUntilAllServersHaveIt() throws Exception {
        assertThat(isKeptAfter(2 * WitnessStore.ROUNDS_MAX)).isTrue();
        haveIt = true;
        assertThat(isKeptAfter(1)).isTrue();
        areAnswering = false;
        assertThat(isKeptAfter(1)).isTrue();
        areAnswering = true;
        assertThat(isKeptAfter(1)).isTrue();
        assertThat(isKeptAfter(1)).isFalse();
    }

    @Override
    public Set<Digest> claimed(List<Digest> contents) {
        return isClaimed ? Set.copyOf(contents) : Set.of();
    }

    @Test
    void witnessNodeKeepsFileContentThatAMemberIsAboutToPropose() throws Exception {
        lackNothing = true;
        isClaimed = true;

        assertThat(isKeptAfter(2 * WitnessStore.ROUNDS_MAX)).isTrue();
    }

    @Test
    void witnessDeletesUnneededFileDataAfterAnHour() throws Exception {
        store.staged().moveToHistory(DIGEST);
        lackNothing = true;
        assertThat(isKeptAfter(WitnessStore.ROUNDS_MAX)).isTrue();
        assertThat(isKeptAfter(1)).isFalse();
    }
}
