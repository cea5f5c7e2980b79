package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.benchmark.MethodCalls;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Counts the work that the control loop does per file, and compares it with a budget. The test advances the loop
/// step by step, so the counts do not depend on the speed of the machine. They include the catalog, and the
/// encoding and decoding of commits in [SoloFolder].
///
/// **Budgets may be lowered, but never raised.**
@Isolated // The flight recorder counts the calls of all threads.
final class BudgetTest {
    private static final int FILES = 300;
    private static final int FILES_PER_COMMIT = 50;
    private static final int SMALL_BYTES = 4_000;
    private static final int MEDIUM_BYTES = 100_000;
    private static final List<String> STORE_READS = List.of(
            "dev.lockstep.disk.index.MemoryIndexStore::get",
            "dev.lockstep.disk.index.MemoryIndexStore::scan",
            "dev.lockstep.cluster.catalog.store.MemoryStore$MapRecords::get",
            "dev.lockstep.cluster.catalog.store.MemoryStore$MapRecords::scan");

    private static final List<String> ROWS = List.of(
            "dev.lockstep.disk.index.IndexStore$Write::<init>",
            "dev.lockstep.cluster.catalog.store.OrderedStore$Batch::put",
            "dev.lockstep.cluster.catalog.store.OrderedStore$Batch::delete");
    private static final ThreadMXBean THREADS = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

    private final List<String> paths = PeerFiles.paths("site", FILES, 100);
    private SoloFolder solo;
    private PeerFiles peer;
    private Path recorded;

    /// Whether the test has run before, so that its classes are loaded and its lambdas are linked.
    private boolean isWarm;

    /// The work per file.
    ///
    /// @param rows the rows that are written to or deleted from the catalog and the folder index
    /// @param allocatedKiB 0 in the first repetition of a test, which also allocates for loading code
    private record Work(
            double systemCalls,
            double storeReads,
            double hashPasses,
            double comparisons,
            double rows,
            double allocatedKiB) {
        void assertWithin(Work budget) {
            System.out.println(this);
            assertThat(systemCalls).as("system calls").isLessThanOrEqualTo(budget.systemCalls);
            assertThat(storeReads).as("store reads").isLessThanOrEqualTo(budget.storeReads);
            assertThat(hashPasses).as("hash passes").isLessThanOrEqualTo(budget.hashPasses);
            assertThat(comparisons).as("comparisons").isLessThanOrEqualTo(budget.comparisons);
            assertThat(rows).as("rows").isLessThanOrEqualTo(budget.rows);
            assertThat(allocatedKiB).as("allocated KiB").isLessThanOrEqualTo(budget.allocatedKiB);
        }
    }

    @BeforeEach
    void start(@TempDir Path home, RepetitionInfo repetition) throws IOException {
        isWarm = repetition.getCurrentRepetition() > 1;
        recorded = home.resolve("calls.jfr");
        solo = new SoloFolder(home);
        // With this clock, no file is so new that the node has to read it again after a tick of the file system's
        // clock.
        solo.wallClock = () -> Instant.now().plus(Duration.ofMinutes(1));
        peer = new PeerFiles(solo);
        for (String path : paths) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
        }
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @RepeatedTest(2)
    void proposingSmallFilesStaysWithinBudget() throws IOException {
        write(SMALL_BYTES);

        Work work = count(() -> hint(Hint.Cause.CLOSED));

        assertCommitted(SMALL_BYTES);
        work.assertWithin(new Work(6.5, 2.5, 2.0, 1.0, 7.5, 48));
    }

    @RepeatedTest(2)
    void proposingMediumFilesStaysWithinBudget() throws IOException {
        write(MEDIUM_BYTES);

        Work work = count(() -> hint(Hint.Cause.CLOSED));

        assertCommitted(MEDIUM_BYTES);
        work.assertWithin(new Work(7.5, 3.5, 1.0, 1.0, 7.5, 118));
    }

    @RepeatedTest(2)
    void editsAreNotComparedAgainWhileTheyAwaitTheirOutcome() throws IOException {
        write(SMALL_BYTES / 2);
        solo.awaitSettled();
        write(SMALL_BYTES);
        CompletableFuture<Void> majority = solo.holdProposals();

        Work work = count(() -> {
            hint(Hint.Cause.CLOSED);
            for (int i = 0; i < 10; i++) {
                solo.pass(Duration.ofMillis(10));
                solo.peerCreates("other" + i, "text");
            }
            majority.complete(null);
        });

        assertCommitted(SMALL_BYTES);
        work.assertWithin(new Work(12.0, 5.0, 4.5, 1.0, 6.0, 85));
    }

    @RepeatedTest(2)
    void proposingPermissionsStaysWithinBudget() throws IOException {
        write(SMALL_BYTES);
        solo.awaitSettled();
        for (String path : paths) {
            Files.setPosixFilePermissions(solo.folder.resolve(path), PosixFilePermissions.fromString("rw-------"));
        }

        Work work = count(() -> hint(Hint.Cause.ATTRIBUTES));

        assertThat(paths).allMatch(path -> solo.entry(path).attributes().mode() == 0600);
        work.assertWithin(new Work(7.5, 1.5, 1.0, 1.0, 3.5, 33));
    }

    @RepeatedTest(2)
    void proposingFilesThatAreSavedByRenameStaysWithinBudget() throws IOException {
        write(SMALL_BYTES / 2);
        solo.awaitSettled();
        for (String path : paths) {
            Path written = Files.writeString(solo.folder.resolve(path + ".new"), text(path, SMALL_BYTES));
            Files.move(written, solo.folder.resolve(path), StandardCopyOption.ATOMIC_MOVE);
        }

        Work work = count(() -> paths.forEach(
                path -> solo.replica().hint(new Hint.Moved(RelativePath.of(path + ".new"), RelativePath.of(path)))));

        assertCommitted(SMALL_BYTES);
        work.assertWithin(new Work(13.5, 6.5, 3.0, 2.0, 13.5, 84));
    }

    @RepeatedTest(2)
    void echoOfAReplacedFileEndsAfterOneSystemCall() throws IOException {
        write(SMALL_BYTES / 2);
        solo.awaitSettled();
        paths.stream()
                .gather(Gatherers.windowFixed(FILES_PER_COMMIT))
                .map(this::creation)
                .forEach(Runnable::run);
        solo.pass(Duration.ofSeconds(1));

        Work work = count(() -> hint(Hint.Cause.MOVED_IN));

        work.assertWithin(new Work(1.5, 0.0, 0.0, 0.0, 0.0, 3));
    }

    @RepeatedTest(2)
    void proposingDeletionsStaysWithinBudget() throws IOException {
        write(SMALL_BYTES);
        solo.awaitSettled();
        for (String path : paths) {
            Files.delete(solo.folder.resolve(path));
        }

        Work work = count(() -> hint(Hint.Cause.DELETED));

        assertThat(paths)
                .noneMatch(path -> solo.catalog
                        .read(view -> view.find(RelativePath.of(path)))
                        .isPresent());
        work.assertWithin(new Work(6.5, 2.5, 0.0, 1.0, 7.5, 33));
    }

    @RepeatedTest(2)
    void writingCommittedSmallFilesStaysWithinBudget() throws IOException {
        List<Runnable> commits = paths.stream()
                .gather(Gatherers.windowFixed(FILES_PER_COMMIT))
                .map(this::creation)
                .toList();

        Work work = count(() -> commits.forEach(Runnable::run));

        assertThat(solo.files()).hasSize(FILES);
        work.assertWithin(new Work(8.5, 1.5, 2.0, 0.0, 8.5, 40));
    }

    @RepeatedTest(2)
    void applyingCommittedDeletionsStaysWithinBudget() throws IOException {
        write(SMALL_BYTES);
        solo.awaitSettled();
        List<List<Change>> commits = paths.stream()
                .map(this::deletion)
                .gather(Gatherers.windowFixed(FILES_PER_COMMIT))
                .toList();

        Work work = count(() -> commits.forEach(solo::peerCommits));

        assertThat(solo.files()).isEmpty();
        work.assertWithin(new Work(10.5, 3.5, 0.0, 0.0, 7.5, 27));
    }

    @RepeatedTest(2)
    void applyingCommittedPermissionsReadsNoContent() throws IOException {
        write(MEDIUM_BYTES);
        solo.awaitSettled();
        List<List<Change>> commits = paths.stream()
                .<Change>map(path -> new Change.SetAttributes(
                        solo.entry(path).id(),
                        OptionalInt.of(0600),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()))
                .gather(Gatherers.windowFixed(FILES_PER_COMMIT))
                .toList();

        Work work = count(() -> {
            commits.forEach(solo::peerCommits);
            solo.turn();
            hint(Hint.Cause.ATTRIBUTES);
        });

        assertThat(Files.getPosixFilePermissions(solo.folder.resolve(paths.getLast())))
                .hasSize(2);
        work.assertWithin(new Work(8.5, 0.5, 0.0, 0.0, 3.5, 18));
        assertThat(count(() -> solo.barrier(true)).hashPasses())
                .as("in the next rescan")
                .isZero();
    }

    @RepeatedTest(2)
    void replacingSmallFilesStaysWithinBudget() throws IOException {
        write(SMALL_BYTES / 2);
        solo.awaitSettled();
        List<Runnable> commits = paths.stream()
                .gather(Gatherers.windowFixed(FILES_PER_COMMIT))
                .map(this::creation)
                .toList();

        Work work = count(() -> commits.forEach(Runnable::run));

        assertThat(solo.files().values()).hasSize(FILES).allMatch(text -> text.length() == SMALL_BYTES);
        work.assertWithin(new Work(23.5, 4.5, 3.0, 0.0, 9.5, 60));
    }

    @RepeatedTest(2)
    void joiningFetchesMediumFilesInBatches() throws IOException {
        peer.padding = MEDIUM_BYTES;
        peer.installSnapshot(paths);

        Work work = count(() -> {});

        assertThat(solo.files()).hasSize(FILES);
        assertThat(peer.sent()).isEqualTo(FILES);
        assertThat(peer.requests()).isLessThanOrEqualTo(FILES / 8);
        work.assertWithin(new Work(13.5, 7.0, 1.0, 0.0, 5.5, 162));
    }

    private Work count(Runnable cause) throws IOException {
        long allocatedBytes;
        try (Recording recording = new Recording()) {
            String methods = String.join(
                    ";",
                    MethodCalls.SYSTEM_CALL,
                    MethodCalls.HASH_PASS,
                    MethodCalls.COMPARISON,
                    String.join(";", STORE_READS),
                    String.join(";", ROWS));
            recording.enable(MethodCalls.EVENT).with("period", "endChunk").with("filter", methods);
            recording.start();
            long before = THREADS.getCurrentThreadAllocatedBytes();
            cause.run();
            solo.pass(Duration.ofSeconds(3));
            allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
            recording.stop();
            recording.dump(recorded);
        }
        MethodCalls calls = new MethodCalls(RecordingFile.readAllEvents(recorded));
        return new Work(
                calls.sum(List.of(MethodCalls.SYSTEM_CALL)) / (double) FILES,
                calls.sum(STORE_READS) / (double) FILES,
                calls.sum(List.of(MethodCalls.HASH_PASS)) / (double) FILES,
                calls.sum(List.of(MethodCalls.COMPARISON)) / (double) FILES,
                calls.sum(ROWS) / (double) FILES,
                isWarm ? allocatedBytes / 1024.0 / FILES : 0);
    }

    private void write(int sizeBytes) throws IOException {
        for (String path : paths) {
            Files.writeString(solo.folder.resolve(path), text(path, sizeBytes));
        }
    }

    private static String text(String path, int sizeBytes) {
        return path + " ".repeat(sizeBytes - path.length());
    }

    private void hint(Hint.Cause cause) {
        paths.forEach(path -> solo.replica().hint(new Hint.Dirty(RelativePath.of(path), cause)));
    }

    private void assertCommitted(int sizeBytes) {
        assertThat(paths).allMatch(path -> solo.entry(path).content().equals(SoloFolder.file(text(path, sizeBytes))));
    }

    /// Prepares a commit of another node, so that the work of that node is not counted.
    private Runnable creation(List<String> files) {
        String[] texts = files.stream().map(path -> text(path, SMALL_BYTES)).toArray(String[]::new);
        List<Change> changes = files.stream().map(this::put).toList();
        return () -> solo.peerCommits(changes, texts);
    }

    private Change put(String path) {
        Content file = SoloFolder.file(text(path, SMALL_BYTES));
        Optional<Entry> old = solo.catalog.read(view -> view.find(RelativePath.of(path)));
        return new Change.Put(
                solo.entryPath(path),
                old.map(Entry::id),
                old.map(Entry::revision).orElse(Revision.NONE),
                file,
                new Attributes(0644, 0));
    }

    private Change deletion(String path) {
        Entry entry = solo.entry(path);
        return new Change.Delete(entry.id(), entry.revision(), solo.entryPath(path));
    }
}
