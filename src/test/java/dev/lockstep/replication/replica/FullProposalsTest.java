package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests many changes that are all detected before the first is proposed. Together they are too large for one log
/// entry.
final class FullProposalsTest {
    private static final int FILES = 70;

    @TempDir
    Path home;

    private SoloFolder solo;

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    /// Lets the replica detect all changes before it proposes any, as happens on a busy machine. Then waits until
    /// the changes are committed.
    private void awaitAgreed() {
        solo.holdCommits();
        solo.peerMakesDirectory("other");
        var _ = solo.replica().barrier(true);
        solo.until(() -> {
            ReplicaStatus status = solo.status();
            return status.pending() > 0 && status.pendingPaths().isEmpty();
        });
        solo.tellCommits();
        solo.awaitSettled();
    }

    private long entries() {
        return solo.catalog.read(view -> view.entries());
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 24_000, Limits.INLINE_BYTES_MAX - 1, Limits.INLINE_BYTES_MAX})
    void newDirectoriesWithManySmallFilesAreCommitted(int fileBytes) throws IOException {
        Random random = new Random(fileBytes);
        for (String album : List.of("spring", "spring/may", "summer")) {
            Path directory = Files.createDirectory(solo.folder.resolve(album));
            for (int number = 0; number < FILES; number++) {
                byte[] picture = new byte[fileBytes];
                random.nextBytes(picture);
                Files.write(directory.resolve(number + ".jpg"), picture);
            }
        }
        awaitAgreed();
        assertThat(entries()).isEqualTo(3 * FILES + 4);
    }

    /// Proposes a new directory, with the precondition that certain files do not exist. `expected` is the number
    /// of those files. Each of them is in another directory, 600 levels deep, which makes the change large.
    private CompletableFuture<Optional<Outcome>> make(String name, int expected) {
        List<Change.Expected> absent = IntStream.range(0, expected)
                .mapToObj(number -> Name.of(Integer.toString(number).repeat(Name.BYTES_MAX)))
                .map(directory -> new EntryPath.Ancestor(EntryId.ROOT, directory))
                .map(step -> new EntryPath(Collections.nCopies(600, step), Name.of("f")))
                .map(entryPath -> new Change.Expected(entryPath, Optional.empty(), Revision.NONE))
                .toList();
        Change put = new Change.Put(
                solo.entryPath(name),
                Optional.empty(),
                Revision.NONE,
                new Content.Directory(),
                new Attributes(0755, 0));
        return solo.replica().propose(List.of(), new Change.Conditional(absent, List.of(put)), Optional.empty(), "");
    }

    @Test
    void oversizedChangeIsRefusedWithoutBlockingLaterChanges() {
        assertThat(solo.answer(make("never", 8))).containsInstanceOf(Outcome.Refused.class);
        assertThat(solo.answer(make("later", 0))).containsInstanceOf(Outcome.Accepted.class);
        assertThat(entries()).isEqualTo(1);
    }

    @Test
    void largeChangesAreProposedInSeparateLogEntries() {
        CompletableFuture<Void> mayCommit = solo.holdProposals();
        List<CompletableFuture<Optional<Outcome>>> made =
                IntStream.range(0, 12).mapToObj(number -> make("d" + number, 4)).toList();
        mayCommit.complete(null);
        assertThat(made).allSatisfy(one -> assertThat(solo.answer(one)).containsInstanceOf(Outcome.Accepted.class));
        assertThat(entries()).isEqualTo(12);
    }

    /// The proposal is large because each deletion contains the names of all directories above the deleted file.
    @Test
    void deletionOfManyFilesWithVeryLongPathsIsCommitted() throws IOException {
        List<String> names =
                IntStream.range(0, 15).mapToObj("%0250d"::formatted).toList();
        Path directory = Files.createDirectories(solo.folder.resolve(String.join("/", names)));
        for (int number = 0; number < FILES; number++) {
            Files.writeString(directory.resolve(number + ".txt"), "text " + number);
        }
        solo.awaitSettled();
        try (Stream<Path> all = Files.walk(solo.folder.resolve(names.getFirst()))) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
        awaitAgreed();
        assertThat(entries()).isEqualTo(1);
    }
}
