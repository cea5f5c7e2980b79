package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.retention.Edited;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class FirstImportTest {
    private final Edited edited = new Edited();

    @Test
    void rewindIsRefusedUntilTheLastImportedFileOfItsDirectory() {
        edited.write("a/file", "imported", 10);
        long during = edited.catalog.appliedIndex();
        edited.write("b/file", "imported", 10);
        long after = edited.catalog.appliedIndex();
        edited.write(
                "b/new",
                "copied later with an old modification time",
                Duration.ofDays(2).toMillis());

        // The period of a node that does not answer is assumed.
        for (var noted : List.of(
                Optional.of(new FirstImport.ImportPeriod(10, 30)), Optional.<FirstImport.ImportPeriod>empty())) {
            assertThat(lastDeleted("a", 0, noted)).contains("a/file");
            assertThat(lastDeleted("a", during, noted)).isEmpty();
            assertThat(lastDeleted("b", during, noted)).contains("b/file");
            assertThat(lastDeleted("b", after, noted)).isEmpty();
        }
    }

    @Test
    void folderThatWasEmptyAtFirstHasNoImport() {
        edited.write("file", "saved later", 10);

        assertThat(lastDeleted("file", 0, Optional.of(new FirstImport.ImportPeriod(1, 2))))
                .isEmpty();
    }

    private Optional<String> lastDeleted(String path, long to, Optional<FirstImport.ImportPeriod> noted) {
        Rewinder.Wish wish =
                new Rewinder.Wish(RelativePath.of(path), to, OptionalLong.empty(), null, false, null, null);
        return edited.catalog
                .read(view -> FirstImport.lastDeletedBy(wish, view, _ -> noted))
                .map(line -> line.path().toString());
    }
}
