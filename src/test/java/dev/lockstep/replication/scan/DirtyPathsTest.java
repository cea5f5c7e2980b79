package dev.lockstep.replication.scan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.DirtyPaths.Use;
import dev.lockstep.replication.scan.observed.Subtree;
import org.junit.jupiter.api.Test;

final class DirtyPathsTest {
    private static final RelativePath PATH = RelativePath.of("a");
    private static final long OLD = 3;
    private static final long NEW = 5;

    private final DirtyPaths dirty = new DirtyPaths();

    @Test
    void pathKeepsTheLowerSequenceNumberIfQueuedTwiceForScanning() {
        dirty.now(PATH, NEW, 0, Use.CLOSED);
        dirty.now(PATH, OLD, 0, Use.CLOSED);
        assertOldest();
    }

    @Test
    void dirtyPathKeepsItsOldestSequenceNumberWhenItsScanIsRescheduled() {
        dirty.now(PATH, NEW, 0, Use.CLOSED);
        dirty.later(PATH, OLD, 0, 100, Use.NONE);
        assertOldest();
    }

    @Test
    void debouncedPathKeepsTheSequenceNumberOfItsOldestInotifyEvent() {
        dirty.now(PATH, NEW, 0, Use.CLOSED);
        dirty.whenSettled(PATH, OLD, 0, Use.CLOSED);
        assertOldest();
    }

    /// Reading the file has failed, and a `sync` barrier is waiting for the retry. Later writes make the file
    /// look like an unfinished upload, which is normally scanned much later. The retry must not get that delay.
    @Test
    void failedReadIsRetriedSoonEvenIfTheFileIsStillBeingWritten() {
        dirty.whenFinished(new DirtyPaths.DirtyPath(PATH, NEW, 0, 0, Use.OPEN), 0);

        dirty.whenSettled(PATH, OLD, 0, Use.NONE);
        dirty.whenSettled(PATH, NEW + 1, 0, Use.OPEN);

        assertThat(dirty.take(DirtyPaths.SETTLE_NANOS, 10))
                .containsExactly(new DirtyPaths.DirtyPath(PATH, OLD, 0, DirtyPaths.SETTLE_NANOS, Use.OPEN));
    }

    /// Asserts that the path is still due for a scan, has the older sequence number, and is returned only once.
    private void assertOldest() {
        assertThat(dirty.oldestSequence(Subtree.WHOLE)).isEqualTo(OLD);
        assertThat(dirty.untilDue(0)).isZero();
        assertThat(dirty.take(0, 10)).containsExactly(new DirtyPaths.DirtyPath(PATH, OLD, 0, 0, Use.CLOSED));
        assertThat(dirty.take(1_000, 10)).isEmpty();
        assertThat(dirty.oldestSequence(Subtree.WHOLE)).isEqualTo(Long.MAX_VALUE);
    }
}
