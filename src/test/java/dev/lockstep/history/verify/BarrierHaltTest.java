package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.replication.replica.SoloFolder;
import dev.lockstep.replication.watch.FolderWatch;
import dev.lockstep.replication.watch.WatchState;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what `lockstep sync` reports on a node that has halted deletions.
final class BarrierHaltTest {
    private static final Member SELF = BarrierReachTest.member(1);
    private static final int FILES = 200;
    private static final int DELETED = 150;

    private final Set<String> called = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Long> readIndex = new CompletableFuture<>();

    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void haltDeletions() throws Exception {
        solo = new SoloFolder(home);
        for (int i = 0; i < FILES; i++) {
            Files.writeString(solo.folder.resolve("f" + i), "content " + i);
        }
        solo.start();
        for (int i = 0; i < DELETED; i++) {
            Files.delete(solo.folder.resolve("f" + i));
        }
        solo.until(() -> {
            solo.barrier(true);
            return solo.status().deletionsHalted() != null;
        });
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void syncCommandFailsIfDeletionsAreResumedAfterItHasSkippedThem() throws Exception {
        Future<SyncReport> sync = startSync();
        solo.untilOtherThread(() -> called.contains("readIndex"));

        var _ = solo.holdProposals();
        solo.replica().repairs().resumeDeletions();
        solo.until(() -> solo.status().deletionsHalted() == null);
        SyncReport report = finish(sync);

        assertThat(entries()).isEqualTo(FILES);
        assertThat(report.done()).isFalse();
        assertThat(report.unsettled()).singleElement().asString().contains("lockstep resume --deletions");
    }

    @Test
    void syncCommandCommitsDeletionsThatWereResumedBeforeIt() throws Exception {
        solo.replica().repairs().resumeDeletions();

        SyncReport report = finish(startSync());

        assertThat(entries()).isEqualTo(FILES - DELETED);
        assertThat(report.done()).isTrue();
    }

    private Future<SyncReport> startSync() {
        Consensus consensus = fake(Consensus.class, Map.of("readIndex", readIndex));
        FolderWatch watch = fake(
                FolderWatch.class,
                Map.of("drain", CompletableFuture.completedFuture(null), "state", new WatchState(1, null)));
        PeerQuestions alone =
                new PeerQuestions(SELF, fake(PeerCalls.class, Map.of()), () -> List.of(SELF), () -> List.of(SELF));
        Barrier barrier = new Barrier(SELF.node(), consensus, solo.replica(), watch, alone, _ -> false);
        var sync = new FutureTask<>(() -> barrier.sync(Barrier.Reach.NONE, true, Duration.ofMinutes(1)));
        Thread.startVirtualThread(sync);
        return sync;
    }

    /// Lets the leader answer, and returns the result of the command.
    private SyncReport finish(Future<SyncReport> sync) {
        readIndex.complete(solo.logIndex());
        solo.untilOtherThread(sync::isDone);
        return sync.resultNow();
    }

    private long entries() {
        return solo.catalog.read(view -> view.entries());
    }

    /// Implements the methods that are named in `answers`. Any other call fails the test.
    private <T> T fake(Class<T> type, Map<String, Object> answers) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, method, _) -> {
            called.add(method.getName());
            return Objects.requireNonNull(answers.get(method.getName()), method::getName);
        }));
    }
}
