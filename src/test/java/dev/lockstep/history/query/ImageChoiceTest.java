package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests which image stands for a log index. Image number `n` is written in minute `n`.
final class ImageChoiceTest {
    private static final long MINUTE = 60_000;

    private final Set<Digest> pruned = new HashSet<>();
    private Edited edited = new Edited();

    private record Delivered(Digest content, Optional<ChosenImage> image) {}

    private long write(int from, int to) {
        IntStream.range(from, to).forEach(i -> edited.writeImage("app.db", i, i * MINUTE));
        return edited.catalog.appliedIndex();
    }

    private void prune(int... numbers) {
        IntStream.of(numbers).forEach(i -> pruned.add(digest(i)));
    }

    private static Digest digest(int number) {
        return Edited.digest(Edited.image(number));
    }

    private Delivered at(long logIndex) {
        return edited.catalog.read(view -> {
            ImageChoice choice = new ImageChoice(
                    view,
                    view.before(logIndex, null, MemoryIndexStore.scope()),
                    RelativePath.ROOT,
                    contents -> contents.stream()
                            .filter(one -> !pruned.contains(one))
                            .collect(Collectors.toSet()));
            Entry entry = choice.view().find(RelativePath.of("app.db")).orElseThrow();
            return new Delivered(((Content.File) entry.content()).digest(), choice.chosen(entry));
        });
    }

    private static Delivered image(int number, boolean isSubstitute) {
        String time = Instant.ofEpochMilli(number * MINUTE).toString();
        return new Delivered(digest(number), Optional.of(new ChosenImage("app.db", time, "node1", isSubstitute)));
    }

    @Test
    void imageBeforeARecentMistakeIsExact() {
        long moment = write(0, 5);
        write(5, 50);

        assertThat(at(moment)).isEqualTo(image(4, false));
    }

    @Test
    void thinnedImageIsReplacedAndReported() {
        long moment = write(0, 70);
        write(70, 200);

        assertThat(at(moment)).isEqualTo(image(59, true));
    }

    @Test
    void plainEarlierTreeSubstitutesNothing() {
        long moment = write(0, 70);
        write(70, 200);

        Optional<Entry> entry = edited.catalog.read(view ->
                view.before(moment, null, MemoryIndexStore.scope()).view().find(RelativePath.of("app.db")));
        assertThat(entry.map(Entry::content)).contains(new Content.File(digest(69), 1024));
    }

    @Test
    void prunedImageIsReplacedAndReported() {
        long moment = write(0, 5);
        write(5, 9);
        prune(4, 3);

        assertThat(at(moment)).isEqualTo(image(2, true));
    }

    @Test
    void movedImageIsExactAndKeepsItsTime() {
        long moment = write(0, 5);
        edited.move("app.db", "other.db", 30 * MINUTE);

        assertThat(at(moment)).isEqualTo(image(4, false));
    }

    @Test
    void imageOfAnEarlierFileIsNoSubstitute() {
        write(0, 2);
        edited.delete("app.db", 2 * MINUTE);
        write(3, 4);
        edited.write("app.db", "", 4 * MINUTE);
        long moment = write(5, 6);
        write(6, 8);
        prune(5);

        assertThat(at(moment)).isEqualTo(new Delivered(digest(5), Optional.empty()));
    }

    @Test
    void markInTheOlderPartOfTheJournalIsExact() {
        edited = new Edited(new Catalog(new MemoryStore(), new HistoryLimits(1_000, 100, 40)));
        edited.beginPeriod();
        write(0, 5);
        long mark = edited.mark();
        long unmarked = write(5, 10);
        write(10, 300);

        assertThat(edited.catalog.read(Catalog.View::journalSince)).isGreaterThan(unmarked);
        assertThat(at(mark)).isEqualTo(image(4, false));
        assertThat(at(unmarked)).isEqualTo(image(4, true));
    }

    @Test
    void exactImageIsReportedOnlyForATime() {
        ChosenImage exact = image(4, false).image().orElseThrow();
        ChosenImage substitute = image(4, true).image().orElseThrow();

        assertThat(exact.mayBeOlderThanNamed(false)).isFalse();
        assertThat(exact.mayBeOlderThanNamed(true)).isTrue();
        assertThat(substitute.mayBeOlderThanNamed(false)).isTrue();
        assertThat(ChosenImage.ofHeader("app.db", exact.toHeader())).isEqualTo(exact);
        assertThat(ChosenImage.ofHeader("app.db", substitute.toHeader())).isEqualTo(substitute);
    }
}
