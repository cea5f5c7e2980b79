package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.history.retention.Edited;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests which images of a database keep their history records. Image number `n` is written at `n` times the pause.
final class ImageThinningTest {
    private static final long SECOND = 1_000;
    private static final long HOUR = 3_600 * SECOND;
    private static final long DAY = 24 * HOUR;

    private Edited edited = new Edited();

    private void write(int from, int to, long pauseMillis) {
        IntStream.range(from, to).forEach(i -> edited.writeImage("app.db", i, i * pauseMillis));
    }

    private List<Integer> kept(long pauseMillis) {
        return edited
                .catalog
                .read(view -> view.history(RelativePath.of("app.db"), Integer.MAX_VALUE))
                .reversed()
                .stream()
                .map(record -> (int) (record.by().clockMillis() / pauseMillis))
                .toList();
    }

    @Test
    void everyImageOfTheLastHourStaysAndThenTheLastOfEachHour() {
        write(0, 3 * 720, 5 * SECOND);

        assertThat(kept(5 * SECOND))
                .isEqualTo(IntStream.concat(IntStream.of(0, 719), IntStream.range(1438, 2160))
                        .boxed()
                        .toList());
        assertThat(edited.catalog.hasThinnedImages()).isTrue();
    }

    @Test
    void afterADayTheLastImageOfEachDayStays() {
        write(0, 4 * 24, HOUR);

        assertThat(kept(HOUR))
                .isEqualTo(IntStream.concat(IntStream.of(0, 23, 47), IntStream.range(70, 96))
                        .boxed()
                        .toList());
    }

    @Test
    void format7KeepsOnlyThreeRecentImages() {
        edited.format = 7;
        write(0, 20, 5 * SECOND);

        assertThat(kept(5 * SECOND)).containsExactly(0, 16, 17, 18, 19);
    }

    @Test
    void folderWithoutDatabasesHasNoThinnedImages() {
        IntStream.range(0, 20).forEach(i -> edited.write("app.db", Edited.image(i), i * HOUR / 4));

        assertThat(edited.catalog.hasThinnedImages()).isFalse();
    }

    @Test
    void markedImageStaysForDays() {
        write(0, 5, HOUR / 4);
        edited.mark();
        write(5, 400, HOUR / 4);

        assertThat(kept(HOUR / 4)).startsWith(0, 4, 95, 191);
    }

    @Test
    void markedImageOutlastsTheLimitOfItsEntry() {
        edited = new Edited(new Catalog(new MemoryStore(), new HistoryLimits(4, 100, 1_000)));
        write(0, 3, SECOND);
        edited.mark();
        write(3, 20, SECOND);

        assertThat(kept(SECOND)).containsExactly(2, 16, 17, 18, 19);
    }

    @Test
    void lastImageOfAnotherWriterStays() {
        write(0, 4, SECOND);
        edited.node = new NodeId("node2");
        write(4, 12, SECOND);
        edited.writeImage("app.db", 12, 2 * HOUR);

        assertThat(kept(SECOND)).containsExactly(0, 3, 9, 10, 11, 7_200);
    }

    @Test
    void oneImageFromAWrongClockDoesNotStopTheThinning() {
        write(0, 2, HOUR / 4);
        edited.writeImage("app.db", 2, 400 * DAY);
        write(3, 40, HOUR / 4);

        assertThat(kept(HOUR / 4)).contains(11, 15).doesNotContain(12, 13, 14);
    }

    @Test
    void oneCommitThinsABoundedNumberOfImages() {
        write(0, 720, 5 * SECOND);
        edited.writeImage("app.db", 720, 5 * HOUR);

        // The first of the passed records is the creation, which stays.
        assertThat(kept(5 * SECOND)).hasSize(721 - (ImageThinning.STEPS_MAX - 1));
    }
}
