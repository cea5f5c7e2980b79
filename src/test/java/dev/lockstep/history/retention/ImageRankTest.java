package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.history.query.SavedMark;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests where [RetentionRank] puts the images of databases among the versions of other files.
final class ImageRankTest {
    private static final long NOW = 1_800_000_000_000L;

    private final Edited edited = new Edited();

    private long rank(String text) {
        Digest content = Edited.digest(text);
        return edited.catalog
                .read(view -> RetentionRank.of(view, List.of(content), NOW))
                .getOrDefault(content, -1L);
    }

    @Test
    void unmarkedImagesGoBeforeEveryVersionOfOtherFiles() {
        edited.write("notes", "first", 1);
        edited.write("notes", "unfinished", 2, Change.Mark.UNFINISHED);
        List.of("between", "last", "current").forEach(text -> edited.write("notes", text, 3));
        IntStream.range(0, 3).forEach(i -> edited.writeImage("app.db", i, NOW - 3 + i));

        assertThat(List.of(rank(Edited.image(0)), rank(Edited.image(1))))
                .allMatch(image -> image > RetentionRank.NONE && image < rank("unfinished"));
        assertThat(rank("unfinished")).isLessThan(rank("between"));
    }

    @Test
    void markedImageOutlastsTheOtherFilesOfItsMark() {
        edited.write("notes", "marked", 1);
        IntStream.range(0, 3).forEach(i -> edited.writeImage("app.db", i, i));
        edited.mark();
        IntStream.range(3, 9).forEach(i -> edited.writeImage("app.db", i, i));
        edited.delete("notes", NOW);

        assertThat(rank(Edited.image(2))).isGreaterThan(rank("marked"));
        assertThat(rank(Edited.image(3))).isLessThan(rank("marked"));
    }

    @Test
    void lastImageOfADeletedDatabaseRanksLikeADeletedFile() {
        IntStream.range(0, 3).forEach(i -> edited.writeImage("app.db", i, i));
        edited.delete("app.db", NOW);

        assertThat(RetentionRank.isLastOfQuietFile(rank(Edited.image(2)))).isTrue();
    }

    @Test
    void marksAreReadFromLinesOfTheCommandAndOfAnEditor() {
        String text = SavedMark.line("release", 12, "abc.0", Instant.EPOCH) + "\r\n\n  by-hand 7\nno index\n";

        assertThat(MarkNotes.logIndexes(Bytes.utf8(text))).containsExactly(7L, 12L);
    }
}
