package dev.lockstep.replication.scan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import org.junit.jupiter.api.Test;

final class BurstTest {
    /// The number of hints at which the queue overflows. All names in this test have six characters.
    private static final int KEPT = Math.ceilDiv(Hints.BURST_BYTES_MAX, Hints.heapBytes(closed("letter")));

    private final Hints hints = new Hints();

    private static Hint closed(String path) {
        return new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED);
    }

    @Test
    void inotifyEventsFromOtherDirectoriesAreKeptDuringABulkCopy() {
        for (int file = 0; file < 3 * KEPT; file++) {
            hints.add(closed("copy/" + (100_000 + file)));
            if (file == 2 * KEPT) {
                hints.add(closed("letter"));
            }
        }

        assertThat(hints.size()).isLessThan(KEPT + 100);
        assertThat(hints.take(Integer.MAX_VALUE))
                .containsSubsequence(new Hint.DirtySubtree(RelativePath.ROOT), closed("letter"));
    }

    @Test
    void inotifyEventQueueStaysBoundedAndTriggersAFullScanOnOverflow() {
        for (int file = 0; file < 5 * KEPT; file++) {
            hints.add(closed(file % 2 + "/" + (100_000 + file)));
        }
        assertThat(hints.size())
                .isEqualTo((Hints.BYTES_MAX - Hints.heapBytes(new Hint.DirtySubtree(RelativePath.ROOT)))
                                / Hints.heapBytes(closed("letter"))
                        + 1);
        assertThat(hints.take(KEPT + 1)).endsWith(new Hint.DirtySubtree(RelativePath.ROOT));
        Hint deleted = new Hint.Dirty(RelativePath.of("letter"), Hint.Cause.DELETED);

        hints.add(deleted);

        assertThat(hints.take(Integer.MAX_VALUE)).endsWith(deleted);
    }
}
