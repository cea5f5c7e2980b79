package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how committed changes of attributes are set in a run.
final class PlacedAttributesTest {
    private static final List<String> FILES = PeerFiles.paths("site", 100, 5);

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private SoloFolder solo;

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        for (String path : FILES) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
            Files.setLastModifiedTime(Files.writeString(solo.folder.resolve(path), path), FileTime.fromMillis(0));
        }
        solo.start();
        solo.pass(Duration.ofSeconds(3));
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void runAcrossDirectoriesSharesItsWritesToTheIndex() throws IOException {
        long writes = solo.index.writes();

        peerSetsMode(FILES, 0600);
        solo.turn();

        assertThat(mode(FILES.getLast())).isEqualTo("rw-------");
        assertThat(solo.index.writes() - writes).isLessThanOrEqualTo(2);
    }

    @Test
    void modeThatWasSetBeforeAKillIsNotProposedOverALaterOne() throws Exception {
        faults.atLook(path -> {
            if (path.toString().equals(FILES.getLast())) {
                throw new CancellationException("killed");
            }
        });
        peerSetsMode(FILES, 0600);
        assertThatThrownBy(solo::turn).hasMessageContaining("killed");
        assertThat(mode(FILES.getFirst())).isEqualTo("rw-------");
        faults.atLook(_ -> {});
        solo.stop();
        peerSetsMode(FILES, 0640);
        long logIndex = solo.logIndex();

        solo.startAfterKill();
        solo.awaitSettled();

        assertThat(FILES).allSatisfy(path -> assertThat(mode(path)).isEqualTo("rw-r-----"));
        assertThat(solo.logIndex()).isEqualTo(logIndex);
    }

    @Test
    void changeThatSharesItsEventWithTheEchoIsProposed() throws IOException {
        String path = FILES.getFirst();
        peerSetsMode(FILES, 0600);
        solo.turn();

        Files.setPosixFilePermissions(solo.folder.resolve(path), PosixFilePermissions.fromString("rw-rw----"));
        hint(path);
        solo.pass(Duration.ofSeconds(1));

        assertThat(solo.entry(path).attributes().mode()).isEqualTo(0660);
    }

    @Test
    void echoOfADirectoryChangesNothingInTheIndex() throws IOException {
        peerSetsMode(List.of("site"), 0700);
        solo.turn();
        assertThat(mode("site")).isEqualTo("rwx------");
        long changes = solo.index.directoryChanges();

        hint("site");
        solo.pass(Duration.ofSeconds(1));

        assertThat(solo.index.directoryChanges()).isEqualTo(changes);
    }

    private void peerSetsMode(List<String> paths, int mode) {
        solo.peerCommits(paths.stream()
                .<Change>map(path -> new Change.SetAttributes(
                        solo.entry(path).id(),
                        OptionalInt.of(mode),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()))
                .toList());
    }

    private void hint(String path) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.ATTRIBUTES));
    }

    private String mode(String path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(solo.folder.resolve(path)));
    }
}
