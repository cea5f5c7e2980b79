package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.benchmark.MethodCalls;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests which local changes are proposed without a reconciliation plan.
@Isolated // The flight recorder counts the calls of all threads.
final class ProposingRunsTest {
    /// The calls by which a plan decides to propose a file.
    private static final List<String> PLANNED = List.of(
            "dev.lockstep.replication.reconcile.Reconciler::lackingAt",
            "dev.lockstep.replication.reconcile.ProposalSteps::change",
            "dev.lockstep.replication.reconcile.ProposalSteps::delete");

    private SoloFolder solo;
    private Path recorded;

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        recorded = home.resolve("calls.jfr");
        solo = new SoloFolder(home);
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        for (String name : List.of("edited", "replaced", "private")) {
            Files.writeString(solo.folder.resolve(name), "old");
        }
        solo.start();
        solo.pass(Duration.ofSeconds(3));
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void plainChangesBecomeOneProposalWithoutAPlan() throws IOException {
        int proposals = solo.proposals();
        save("new", "created");
        save("edited", "edited in place");
        Files.setPosixFilePermissions(solo.folder.resolve("private"), PosixFilePermissions.fromString("rw-------"));
        hint("private", Hint.Cause.ATTRIBUTES);

        assertThat(plannedChanges()).isZero();

        assertThat(solo.proposals()).isEqualTo(proposals + 1);
        assertThat(solo.entry("new").content()).isEqualTo(SoloFolder.file("created"));
        assertThat(solo.entry("edited").content()).isEqualTo(SoloFolder.file("edited in place"));
        assertThat(solo.entry("private").attributes().mode()).isEqualTo(0600);
    }

    @Test
    void permissionsOfATreeTakeFewProposals() throws IOException {
        createTree(3000);
        int proposals = solo.proposals();
        List<String> paths = PeerFiles.paths("site", 3000, 20);
        for (String path : paths) {
            Files.setPosixFilePermissions(solo.folder.resolve(path), PosixFilePermissions.fromString("rw-------"));
            hint(path, Hint.Cause.ATTRIBUTES);
        }

        solo.pass(Duration.ofSeconds(3));

        assertThat(paths).allMatch(path -> solo.entry(path).attributes().mode() == 0600);
        assertThat(solo.proposals() - proposals).isLessThanOrEqualTo(4);
    }

    @Test
    void filesOfALargeDeletedTreeTakeFewProposals() throws IOException {
        createTree(3000);
        int proposals = solo.proposals();
        deleteTree();

        solo.pass(Duration.ofSeconds(3));

        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
        assertThat(solo.proposals() - proposals).isLessThanOrEqualTo(6);
    }

    @Test
    void fileThatIsSavedByARenameKeepsItsEntry() throws IOException {
        EntryId before = solo.entry("replaced").id();
        Path written = Files.writeString(solo.folder.resolve("replaced.new"), "saved over");
        Files.move(written, solo.folder.resolve("replaced"), StandardCopyOption.ATOMIC_MOVE);
        solo.replica().hint(new Hint.Moved(RelativePath.of("replaced.new"), RelativePath.of("replaced")));

        assertThat(plannedChanges()).isZero();

        assertThat(solo.entry("replaced").id()).isEqualTo(before);
        assertThat(solo.entry("replaced").content()).isEqualTo(SoloFolder.file("saved over"));
    }

    @Test
    void deletedFilesBecomeOneProposalWithoutAPlan() throws IOException {
        int proposals = solo.proposals();
        for (String name : List.of("edited", "replaced")) {
            Files.delete(solo.folder.resolve(name));
            hint(name, Hint.Cause.DELETED);
        }

        assertThat(plannedChanges()).isZero();
        assertThat(solo.proposals()).isEqualTo(proposals + 1);
        assertThat(solo.catalog.<Long>read(view -> view.entries())).isEqualTo(1);
    }

    @Test
    void deletionOfAFileThatAnotherNodeHasEditedLoses() throws IOException {
        Files.delete(solo.folder.resolve("edited"));
        hint("edited", Hint.Cause.DELETED);
        solo.peerEdits("edited", "their version");

        assertThat(plannedChanges()).isPositive();
        assertThat(solo.files()).containsEntry("edited", "their version");
    }

    @Test
    void filesOfALargeDeletedTreeNeedNoPlan() throws IOException {
        createTree(3000);
        deleteTree();

        assertThat(plannedChanges()).as("the directories").isLessThan(300);
        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
    }

    @Test
    void filesOfATreeThatWasScannedDuringItsDeletionNeedNoPlan() throws IOException {
        createTree(6000);
        for (String path : PeerFiles.paths("site", 5000, 20)) {
            Files.delete(solo.folder.resolve(path));
            hint(path, Hint.Cause.DELETED);
        }
        solo.turn();
        deleteTree();

        assertThat(plannedChanges()).as("the directories").isLessThan(600);
        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
    }

    @Test
    void deletionThatStaysAheadOfItsEventsIsProposedWhileItGoesOn() throws IOException {
        createTree(3000);
        SlowDeletion deletion = new SlowDeletion(PeerFiles.paths("site", 3000, 20));
        int proposals = solo.proposals();

        long planned = plannedChanges(() -> {
            while (deletion.hasMore()) {
                deletion.deleteDirectory();
            }
        });

        assertThat(planned)
                .as("the beginning, which looks like a small deletion")
                .isLessThan(1000);
        assertThat(childrenOf("site")).isLessThan(50);
        assertThat(solo.proposals() - proposals).isLessThan(20);
    }

    @Test
    void largeDeletionDoesNotOvertakeASaveWhoseEventHasNotBeenRead() throws IOException {
        createTree(3000);
        List<String> paths = PeerFiles.paths("site", 3000, 20);
        SlowDeletion deletion = new SlowDeletion(paths.subList(0, 2000));
        while (deletion.hasMore()) {
            deletion.deleteDirectory();
        }
        Files.writeString(solo.folder.resolve("edited"), "no longer needs the file");
        Files.delete(solo.folder.resolve(paths.getLast()));
        // An older event makes the scan look at the file.
        hint(paths.getLast(), Hint.Cause.ATTRIBUTES);
        solo.turn();
        deletion.endDrain();
        solo.pass(Duration.ofMillis(400));

        assertThat(solo.catalog.find(RelativePath.of(paths.get(1900)))).isEmpty();
        assertThat(solo.catalog.find(RelativePath.of(paths.getLast()))).isPresent();
    }

    /// An `rm -r` that has always deleted more by the time that the inotify queue is flushed.
    private final class SlowDeletion {
        private final Deque<String> paths;
        private CompletableFuture<Void> drain = new CompletableFuture<>();

        private SlowDeletion(List<String> paths) {
            this.paths = new ArrayDeque<>(paths);
            solo.drain = () -> drain;
        }

        private boolean hasMore() {
            return !paths.isEmpty();
        }

        private void deleteDirectory() throws IOException {
            String directory = RelativePath.of(paths.getFirst()).parent().toString();
            while (hasMore() && paths.getFirst().startsWith(directory + "/")) {
                Files.delete(solo.folder.resolve(paths.getFirst()));
                hint(paths.removeFirst(), Hint.Cause.DELETED);
            }
            solo.turn();
            Files.delete(solo.folder.resolve(directory));
            hint(directory, Hint.Cause.DELETED);
            solo.turn();
            endDrain();
            solo.spend(Duration.ofMillis(10));
        }

        private void endDrain() {
            CompletableFuture<Void> ended = drain;
            drain = new CompletableFuture<>();
            ended.complete(null);
        }
    }

    @Test
    void savesBesideALargeDeletionLeaveItsFilesToRuns() throws IOException {
        createTree(3000);
        deleteTree();
        AtomicInteger saves = new AtomicInteger();
        solo.aroundTurn = turn -> {
            if (saves.get() < 20) {
                assertThatCode(() -> save("edited", "version " + saves.incrementAndGet()))
                        .doesNotThrowAnyException();
            }
            turn.run();
        };

        assertThat(plannedChanges()).as("the directories").isLessThan(300);
        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
        assertThat(solo.entry("edited").content()).isEqualTo(SoloFolder.file("version 20"));
    }

    @Test
    void smallDeletedTreeIsOneProposal() throws IOException {
        createTree(40);
        int proposals = solo.proposals();

        deleteTree();
        solo.pass(Duration.ofSeconds(3));

        assertThat(solo.proposals()).isEqualTo(proposals + 1);
        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
    }

    @Test
    void smallDeletedTreeDoesNotWaitJustAfterALargeOne() throws IOException {
        Files.writeString(Files.createDirectory(solo.folder.resolve("small")).resolve("file"), "text");
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("small")));
        createTree(1000);
        deleteTree();
        solo.pass(Duration.ofMillis(500));
        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();

        DurableFiles.removeTree(solo.folder.resolve("small"));
        hint("small", Hint.Cause.DELETED);
        solo.pass(Duration.ofMillis(500));

        assertThat(solo.catalog.find(RelativePath.of("small"))).isEmpty();
    }

    @Test
    void editAndMoveByAnotherNodeSurviveTheDeletionOfALargeTree() throws IOException {
        createTree(1000);
        CompletableFuture<Void> majority = solo.holdProposals();
        deleteTree();
        solo.pass(Duration.ofMillis(500));

        solo.peerEdits("site/001/00020", "their version");
        solo.peerMoves("site/002", "kept");
        majority.complete(null);
        solo.pass(Duration.ofSeconds(10));

        assertThat(solo.files()).containsEntry("site/001/00020", "their version");
        assertThat(childrenOf("site")).isEqualTo(1);
        assertThat(childrenOf("site/001")).isEqualTo(1);
        assertThat(childrenOf("kept")).isEqualTo(20);
    }

    private int childrenOf(String directory) {
        EntryId id = solo.entry(directory).id();
        return solo.catalog.read(view -> view.children(id, 100).size());
    }

    @Test
    void savesDoNotStopTheDeletionOfALargeTree() throws IOException {
        createTree(3000);
        deleteTree();

        for (int i = 0; i < 200; i++) {
            save("edited", "version " + i);
            solo.pass(Duration.ofMillis(50));
        }

        assertThat(solo.catalog.find(RelativePath.of("site"))).isEmpty();
        assertThat(solo.entry("edited").content()).isEqualTo(SoloFolder.file("version 199"));
    }

    private void createTree(int files) throws IOException {
        for (String path : PeerFiles.paths("site", files, 20)) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
            Files.writeString(solo.folder.resolve(path), path);
        }
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("site")));
        solo.pass(Duration.ofSeconds(3));
    }

    private void deleteTree() throws IOException {
        DurableFiles.removeTree(solo.folder.resolve("site"));
        hint("site", Hint.Cause.DELETED);
    }

    @Test
    void newDirectoriesOfBulkWorkNeedNoPlan() throws IOException {
        List<String> paths = PeerFiles.paths("site", 2000, 20);
        for (String path : paths) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
            Files.writeString(solo.folder.resolve(path), path);
        }
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("site")));

        assertThat(plannedChanges()).isLessThan(paths.size() / 10);
        assertThat(paths).allMatch(path -> solo.entry(path).content().equals(SoloFolder.file(path)));
    }

    @Test
    void fileThatWasSeenOpenAndIsClosedBehindBulkWorkDoesNotCausePlans() throws IOException {
        List<String> paths =
                IntStream.range(0, 2000).mapToObj(file -> "file" + file).toList();
        try (OutputStream slow = Files.newOutputStream(solo.folder.resolve("slow"))) {
            slow.write('x');
            hint("slow", Hint.Cause.MODIFIED);
            solo.turn();
        }
        for (String path : paths) {
            save(path, path);
        }
        hint("slow", Hint.Cause.CLOSED);

        assertThat(plannedChanges()).isLessThan(paths.size() / 10);
        assertThat(solo.entry("slow").revision())
                .isGreaterThan(solo.entry(paths.getLast()).revision());
    }

    @Test
    void editOfAFileThatAnotherNodeHasChangedIsLeftToAPlan() throws IOException {
        save("edited", "my version");
        solo.peerEdits("edited", "their version");

        assertThat(plannedChanges()).isPositive();

        assertThat(solo.files().values()).contains("my version", "their version");
        assertThat(solo.conflictCopies()).hasSize(1);
    }

    private void save(String path, String text) throws IOException {
        Files.writeString(solo.folder.resolve(path), text);
        hint(path, Hint.Cause.CLOSED);
    }

    private void hint(String path, Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), cause));
    }

    /// Lets the node work, and returns how often a plan has decided to propose a file.
    private long plannedChanges() throws IOException {
        return plannedChanges(() -> solo.pass(Duration.ofSeconds(3)));
    }

    private long plannedChanges(Io.Action work) throws IOException {
        try (Recording recording = new Recording()) {
            recording.enable(MethodCalls.EVENT).with("period", "endChunk").with("filter", String.join(";", PLANNED));
            recording.start();
            work.run();
            recording.stop();
            recording.dump(recorded);
        }
        return new MethodCalls(RecordingFile.readAllEvents(recorded)).sum(PLANNED);
    }
}
