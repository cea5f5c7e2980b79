package dev.lockstep.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.index.Inode;
import dev.lockstep.model.EntryId;
import dev.lockstep.reconcile.Reconciler.DirtySet;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirtyBatchesTest {
    private static List<EntryId> entries(long... ids) {
        return LongStream.of(ids).mapToObj(EntryId::new).toList();
    }

    /// The thread that applies the log waits for the folder when it is far ahead, but not for ever.
    @Test
    void moreCommitsThanAreLetInAtOnceArePlaced(@TempDir Path home) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.start();
            Thread log = Thread.ofPlatform().start(() -> {
                for (int i = 0; i < 300; i++) {
                    solo.peerCreates("f" + i, i + "x".repeat(32_000));
                }
            });
            solo.untilOtherThread(() -> !log.isAlive());
            solo.awaitSettled();
            assertThat(solo.files()).hasSize(300);
        } finally {
            solo.close();
        }
    }

    @Test
    void passVisitsEveryEntry() {
        DirtySet all = new DirtySet();
        all.entries().addAll(entries(1, 2, 3, 4, 5));
        DirtyBatches batches = new DirtyBatches(2);

        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(1, 2));
        assertThat(batches.isPassOver()).isFalse();
        all.entries().removeAll(entries(2, 3));
        all.entries().add(new EntryId(6));
        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(4, 5));
        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(6));
        assertThat(batches.isPassOver()).isTrue();
        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(1, 4));
    }

    /// While a joining node waits for contents, the next batch would be useless, but edits are placed.
    @Test
    void pausedPassRepeatsItsBatchWithUrgentEntries() {
        DirtySet all = new DirtySet();
        all.entries().addAll(entries(1, 2, 3, 4, 5, 6));
        DirtyBatches batches = new DirtyBatches(2);
        batches.next(all, Set.of());
        batches.next(all, Set.of());
        batches.pause();
        assertThat(batches.isPassOver()).isFalse();
        assertThat(batches.isNextDue()).isFalse();
        all.entries().remove(new EntryId(3));
        all.entries().add(new EntryId(9));
        batches.prioritize(Set.of(new EntryId(9), new EntryId(10)));
        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(4, 5, 9));
        assertThat(batches.isNextDue()).isTrue();
        assertThat(batches.next(all, Set.of()).entries()).containsExactlyElementsOf(entries(6, 9));
        assertThat(batches.isPassOver()).isTrue();
    }

    /// Otherwise a save by rename could be planned without the new file, as a deletion.
    @Test
    void filesAreNeverDivided() {
        DirtySet all = new DirtySet();
        all.entries().addAll(entries(1, 2, 3));
        for (int i = 0; i < 5; i++) {
            all.files().add(new Inode(0, i, 1, 0));
        }
        DirtyBatches batches = new DirtyBatches(2);
        assertThat(batches.next(all, Set.of()).files()).hasSize(5);
        assertThat(batches.next(all, Set.of()).files()).hasSize(5);
    }
}
