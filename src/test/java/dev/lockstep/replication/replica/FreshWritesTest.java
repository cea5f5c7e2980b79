package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a file that a program truncates and rewrites in place during a scan.
final class FreshWritesTest {
    private static final RelativePath A = RelativePath.of("a");
    /// The delay before the program writes the new content. This is shorter than the node's debounce delay.
    private static final long LATER_NANOS = 150_000_000;

    private static final RelativePath MARKER = RelativePath.of(".lockstep");

    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;
    private final AtomicBoolean isToEmpty = new AtomicBoolean();
    private final AtomicBoolean isToFill = new AtomicBoolean();
    private volatile boolean isToFillLater;
    private volatile long emptiedNanos;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        FaultyRoot.Faults faults = new FaultyRoot.Faults();
        faults.atLook(this::act);
        solo.seen = root -> FaultyRoot.of(root, faults);
        file = solo.folder.resolve("a");
        Files.writeString(file, "old");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void rewritingAFileDoesNotProposeAnEmptyVersion() throws Exception {
        solo.stop();
        int before = solo.proposals();
        isToEmpty.set(true);
        solo.launch();
        solo.until(() -> holds("new"));
        assertThat(solo.proposals() - before).isEqualTo(1);
    }

    /// In this test the node sees the empty file twice: during the scan, and when it tries to write another
    /// node's edit of the file.
    @Test
    void temporarilyEmptyFileIsNotSavedAsAConflictCopy() throws Exception {
        solo.stop();
        solo.peerEdits("a", "of a peer");
        int before = solo.proposals();
        isToEmpty.set(true);
        isToFillLater = true;
        solo.launch();
        solo.until(() -> solo.conflictCopies().size() == 1);
        assertThat(solo.conflictCopies().getFirst().content()).isEqualTo(SoloFolder.file("new"));
        assertThat(solo.proposals() - before).isEqualTo(1);
    }

    private boolean holds(String content) {
        return solo.catalog
                .read(view -> view.find(A))
                .filter(entry -> entry.content().equals(SoloFolder.file(content)))
                .isPresent();
    }

    /// Simulates the program, which truncates the file when the scan reaches it. The program writes the new
    /// content at the end of the scan, or after a short delay if `isToFillLater` is set.
    private void act(RelativePath looked) {
        try {
            if (looked.equals(A) && isToEmpty.getAndSet(false)) {
                Files.writeString(file, "");
                emptiedNanos = solo.nowNanos();
                isToFill.set(true);
            } else if (looked.equals(isToFillLater ? A : MARKER)
                    && (!isToFillLater || solo.nowNanos() - emptiedNanos > LATER_NANOS)
                    && isToFill.getAndSet(false)) {
                Files.writeString(file, "new");
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
