package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that deletions are grouped correctly if a clock is wrong or has been set back.
final class WrongClocksTest {
    private static final long NOON = Instant.parse("2026-12-22T12:00:00Z").toEpochMilli();
    private static final long HOUR = Duration.ofHours(1).toMillis();

    private final Edited edited = new Edited();

    private void write(String... names) {
        for (String name : names) {
            edited.write(name, name, NOON - 2 * HOUR);
        }
    }

    private List<Deletions.Deletion> deletions(int limit) {
        return edited.catalog.walk(
                view -> Deletions.of(view, RelativePath.ROOT, limit, path -> true, MemoryIndexStore.scope()));
    }

    @Test
    void fileDeletionsAreNotGroupedAcrossABackwardClockJump() {
        write("plan", "notes");
        edited.delete("plan", NOON);
        edited.delete("notes", NOON - HOUR);
        assertThat(deletions(9)).extracting(Deletions.Deletion::path).containsExactly("notes", "plan");
        Timeline timeline = edited.catalog.walk(view -> Timeline.of(
                view, Instant.ofEpochMilli(NOON - 3 * HOUR), Instant.ofEpochMilli(NOON + HOUR), 4, (_, _) -> true));
        assertThat(timeline.deletions()).extracting(Timeline.Deletion::files).containsExactly(1, 1);
    }

    @Test
    void deletedFilesAreListedEvenIfAPeerHasAWrongClock() {
        write("a1", "a2", "b1", "b2");
        edited.delete("a1", NOON);
        NodeId first = edited.node;
        edited.node = new NodeId("node2");
        edited.delete("b1", 60_000);
        edited.delete("b2", NOON);
        edited.node = first;
        edited.delete("a2", NOON + 1_000);
        assertThat(deletions(1))
                .singleElement()
                .satisfies(one -> assertThat(one.names()).containsExactly("a1", "a2"));
    }
}
