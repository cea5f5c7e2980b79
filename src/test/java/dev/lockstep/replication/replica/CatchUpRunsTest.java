package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.benchmark.MethodCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests how a node creates the entries of a snapshot that exceed its window.
@Isolated // The flight recorder counts the calls of all threads.
final class CatchUpRunsTest {
    private static final String PLANNED = "dev.lockstep.replication.reconcile.Arrangement::place";
    private static final int WINDOW = 200;

    private final List<String> paths = PeerFiles.paths("site", 3 * WINDOW, 20);
    private SoloFolder solo;
    private PeerFiles peer;
    private Path recorded;

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        recorded = home.resolve("calls.jfr");
        solo = new SoloFolder(home);
        solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), WINDOW, 1 << 20);
        peer = new PeerFiles(solo);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void entriesAreCreatedWithoutPlans() throws IOException {
        peer.installSnapshot(paths);

        assertThat(plannedUntil(this::hasAll)).isLessThan(paths.size() / 10);

        assertThat(solo.files()).allSatisfy((path, text) -> assertThat(text).isEqualTo(path));
        assertThat(peer.sent()).isEqualTo(paths.size());
    }

    @Test
    void newPermissionsThatFollowTheSnapshotNeedNoPlansEither() throws IOException {
        peer.installSnapshot(paths);
        solo.peerCommits(paths.subList(0, WINDOW + 1).stream()
                .<Change>map(path -> new Change.SetAttributes(
                        solo.entry(path).id(),
                        OptionalInt.of(0600),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()))
                .toList());

        assertThat(plannedUntil(this::hasAll)).isLessThan(paths.size() / 10);

        assertThat(Files.getPosixFilePermissions(solo.folder.resolve(paths.getFirst())))
                .hasSize(2);
        assertThat(peer.sent()).isEqualTo(paths.size());
    }

    @Test
    void slowDiskSpreadsTheFilesOverTurns() throws IOException {
        peer.installSnapshot(paths);
        List<Integer> written = new ArrayList<>();
        solo.aroundTurn = turn -> {
            long before = solo.index.entries();
            turn.run();
            written.add((int) (solo.index.entries() - before));
        };
        FailPoint.observe(point -> {
            if (point == FailPoint.STAGING_WRITTEN) {
                solo.spend(Duration.ofMillis(20));
            }
        });
        try {
            assertThat(plannedUntil(this::hasAll)).isLessThan(paths.size() / 10);
        } finally {
            FailPoint.observe(null);
        }

        assertThat(written).isNotEmpty().allMatch(entries -> entries <= 30);
    }

    @Test
    void symlinkAndOrderedDirectoryStillWaitForEarlierFiles() throws IOException {
        solo.isLogCut = true;
        List.of("release/page", ".git/objects/first", ".git/second").forEach(peer::commit);
        // The node has this content already, so only the order holds the file back.
        Bytes second = Bytes.utf8(".git/second");
        solo.contents().inline().add(Digest.of(second), second, solo.logIndex());
        peer.link("current", "release");
        peer.withheld.addAll(List.of("release/page", ".git/objects/first"));
        peer.installSnapshot(paths);

        solo.until(() -> solo.files().keySet().containsAll(paths));

        assertThat(Files.exists(solo.folder.resolve("current"), LinkOption.NOFOLLOW_LINKS))
                .isFalse();
        assertThat(solo.folder.resolve(".git/second")).doesNotExist();
        peer.withheld.clear();
        solo.until(() ->
                Files.exists(solo.folder.resolve("current/page")) && Files.exists(solo.folder.resolve(".git/second")));
    }

    @Test
    void fileThatAppearsDuringItsDownloadIsKept() throws IOException {
        String path = paths.getLast();
        peer.withheld.add(path);
        peer.installSnapshot(paths);
        solo.until(() -> solo.files().size() == paths.size() - 1);

        Files.writeString(solo.folder.resolve(path), "my own");
        peer.withheld.clear();

        solo.until(() -> solo.files().values().containsAll(List.of("my own", path)));
    }

    private boolean hasAll() throws IOException {
        return solo.files().size() == paths.size();
    }

    /// Lets the node work, and returns how often a plan has looked for the place of a new entry.
    private long plannedUntil(Callable<Boolean> fact) throws IOException {
        try (Recording recording = new Recording()) {
            recording.enable(MethodCalls.EVENT).with("period", "endChunk").with("filter", PLANNED);
            recording.start();
            solo.until(fact);
            recording.stop();
            recording.dump(recorded);
        }
        return new MethodCalls(RecordingFile.readAllEvents(recorded)).sum(List.of(PLANNED));
    }
}
