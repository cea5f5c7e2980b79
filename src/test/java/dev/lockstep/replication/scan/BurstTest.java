package dev.lockstep.replication.scan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import org.junit.jupiter.api.Test;

final class BurstTest {
    private final Hints hints = new Hints();

    private static Hint closed(String path) {
        return new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED);
    }

    @Test
    void inotifyEventsFromOtherDirectoriesAreKeptDuringABulkCopy() {
        for (int file = 0; file < 3 * Hints.KEPT_MAX; file++) {
            hints.add(closed("copy/" + file));
            if (file == 2 * Hints.KEPT_MAX) {
                hints.add(closed("letter"));
            }
        }

        assertThat(hints.size()).isLessThan(Hints.KEPT_MAX + 100);
        assertThat(hints.take(Integer.MAX_VALUE))
                .containsSubsequence(new Hint.DirtySubtree(RelativePath.ROOT), closed("letter"));
    }

    @Test
    void inotifyEventQueueStaysBoundedAndTriggersAFullScanOnOverflow() {
        for (int file = 0; file < 5 * Hints.KEPT_MAX; file++) {
            hints.add(closed(file % 2 + "/" + file));
        }
        assertThat(hints.size()).isEqualTo(2 * Hints.KEPT_MAX);
        assertThat(hints.take(Hints.KEPT_MAX + 1)).endsWith(new Hint.DirtySubtree(RelativePath.ROOT));
        Hint deleted = new Hint.Dirty(RelativePath.of("letter"), Hint.Cause.DELETED);

        hints.add(deleted);

        assertThat(hints.take(Integer.MAX_VALUE)).endsWith(deleted);
    }
}
