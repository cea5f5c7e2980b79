package dev.lockstep.replication.scan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.ScanQueue.Queued;
import dev.lockstep.replication.scan.compare.FolderScanner;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ScanQueueTest {
    private final HeapBounds bounds =
            new HeapBounds(new FolderIndex(new MemoryIndexStore()).workspace(), 16, 128 << 10);
    private final ScanQueue queue = new ScanQueue(bounds);

    @Test
    void spilledFilesLeaveInOrderAndNoQueryOverlooksThem() {
        SplittableRandom random = new SplittableRandom(2);
        Map<RelativePath, Queued> all = new HashMap<>();
        for (int round = 0; round < 1500 || !all.isEmpty(); round++) {
            if (round < 1500 && (all.isEmpty() || random.nextInt(4) > 0)) {
                Queued file = file(
                        SequenceTreeTest.path(random).child(Name.of("f" + random.nextInt(20))),
                        random.nextLong(Long.MAX_VALUE));
                all.put(file.path(), file);
                queue.put(file);
            } else {
                Queued first = Collections.min(all.values());
                assertThat(queue.first(RelativePath.ROOT)).isEqualTo(first.closing());
                assertThat(queue.earliest().findFirst()).contains(first);
                assertThat(queue.remove(first.path())).isEqualTo(all.remove(first.path()));
            }
            RelativePath top = SequenceTreeTest.path(random);
            List<Queued> below = all.values().stream()
                    .filter(file -> file.path().startsWith(top))
                    .sorted()
                    .toList();
            assertThat(queue.filesBelow(top)).isEqualTo(below.size());
            if (below.isEmpty()) {
                assertThat(queue.first(top)).isEqualTo(Completion.NEVER);
            } else {
                assertThat(queue.first(top))
                        .isLessThanOrEqualTo(below.getFirst().closing());
                assertThat(queue.hasAnyUpTo(new Subtree(top), below.getFirst().sequence(), true))
                        .isTrue();
            }
            assertThat(queue.onHeap()
                            .mapToInt(
                                    file -> QueuedFiles.FILE_BYTES + file.path().heapBytes())
                            .sum())
                    .isLessThan(bounds.bytesMax(HeapBudget.SCAN_QUEUE));
        }
    }

    @Test
    void fileInAQuietDirectoryStaysOnTheHeap() {
        IntStream.range(0, 1000)
                .forEach(i -> queue.put(file(RelativePath.of(i == 500 ? "notes/letter" : "copy/" + i), i)));
        assertThat(queue.outsideBulkCopy(10, _ -> true)).containsExactly(file(RelativePath.of("notes/letter"), 500));
    }

    @Test
    void veryLongPathsAreSpilledAndShareTheirParent() {
        String directory = ("d".repeat(200) + "/").repeat(200);
        List<Queued> files =
                List.of(file(RelativePath.of(directory + "a"), 1), file(RelativePath.of(directory + "b"), 2));
        files.forEach(file -> queue.putBack(file, false));
        List<Queued> read = files.stream()
                .map(file -> Objects.requireNonNull(queue.get(file.path())))
                .toList();
        assertThat(read).isEqualTo(files);
        assertThat(read.getFirst().path().parent())
                .isSameAs(read.getLast().path().parent());
    }

    private static Queued file(RelativePath path, long sequence) {
        Completion position = Completion.ofEvent(0, sequence);
        return new Queued(path, position, position, sequence, 7, 8, FolderScanner.Cause.WRITTEN, Queued.Form.FILE);
    }
}
