package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.cluster.consensus.TapeState;
import dev.lockstep.cluster.consensus.ratis.snapshot.Compaction;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSchedule;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.SizeInBytes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the state machine by calling its methods one at a time, as Ratis would when it applies the log.
final class CatalogStateMachineTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final long BYTES_MIN = 1000;

    @TempDir
    private Path directory;

    private final TapeState state = new TapeState();
    private final SnapshotSchedule pace = new SnapshotSchedule(5, BYTES_MIN);
    private RaftStorage storage;
    private CatalogStateMachine machine;

    @BeforeEach
    void initialize() throws IOException {
        storage = RaftStorage.newBuilder()
                .setDirectory(Files.createDirectory(directory.resolve("log")).toFile())
                .setOption(RaftStorage.StartupOption.FORMAT)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .setLogCorruptionPolicy(CorruptionPolicy.EXCEPTION)
                .build();
        storage.initialize();
        machine = new CatalogStateMachine(
                state,
                new MembersFile(directory),
                pace,
                new Compaction(BYTES_MIN, () -> Long.MAX_VALUE),
                new FullDiskGuard(LogSpace.UNLIMITED));
        machine.initialize(named(), RaftGroupId.randomId(), storage);
    }

    /// Returns a stub server that supports only `getId`.
    private static RaftServer named() {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (_, method, _) -> switch (method.getName()) {
                    case "getId" -> RaftPeerId.valueOf("node1");
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    @AfterEach
    void close() throws IOException {
        machine.stopping();
        machine.close();
        storage.close();
    }

    @Test
    void localSnapshotIsIgnoredIfTheLeaderSentANewerSnapshot() throws IOException {
        CompletableFuture<Void> held = state.holdSyncPoints();
        machine.notifyTermIndexUpdated(1, 5);
        assertThat(machine.takeSnapshot()).isNegative();
        machine.pause();
        leaderSends(9);
        machine.reinitialize();
        assertThat(state.appliedIndex()).isEqualTo(9);
        held.complete(null);
        machine.notifyTermIndexUpdated(1, 14);
        assertThat(cutAfterSnapshot(14)).isEqualTo(9);
    }

    @Test
    void newSnapshotWaitsUntilThePreviousSnapshotIsLoaded() throws Exception {
        CountDownLatch isSlow = state.holdInstalls();
        machine.pause();
        leaderSends(5);
        CountDownLatch mayGoOn = new CountDownLatch(1);
        CompletableFuture<Void> updater = CompletableFuture.runAsync(() -> {
            try {
                machine.reinitialize();
                mayGoOn.await();
            } catch (IOException | InterruptedException failed) {
                throw new IllegalStateException(failed);
            }
            machine.getLastAppliedTermIndex();
        });
        Awaitility.await().atMost(PATIENCE).until(state::isInstalling);
        Thread next = Thread.ofPlatform().start(machine::pause);
        awaitWaiting(next);
        isSlow.countDown();
        Awaitility.await().atMost(PATIENCE).until(() -> state.appliedIndex() == 5);
        // Only a call from the thread that loads the snapshot may signal that loading has finished. This call
        // comes from the test thread, so the next snapshot must keep waiting.
        machine.getLastAppliedTermIndex();
        awaitWaiting(next);
        mayGoOn.countDown();
        updater.get(20, TimeUnit.SECONDS);
        next.join(PATIENCE);
        assertThat(next.isAlive()).isFalse();
    }

    private static void awaitWaiting(Thread thread) {
        Awaitility.await().atMost(PATIENCE).until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    }

    /// Ratis asks for the latest snapshot with each message, so the answer has to be cached.
    @Test
    void latestSnapshotIsCachedUntilANewSnapshotIsLoaded() throws IOException {
        machine.pause();
        leaderSends(9);
        assertThat(machine.getLatestSnapshot()).isNull();
        machine.reinitialize();
        assertThat(machine.getLatestSnapshot().getIndex()).isEqualTo(9);
    }

    @Test
    void logIsCompactedOnlyUpToThePreviousSnapshot() {
        machine.notifyTermIndexUpdated(1, 5);
        assertThat(cutAfterSnapshot(5)).isNegative();
        machine.notifyTermIndexUpdated(1, 10);
        assertThat(cutAfterSnapshot(10)).isEqualTo(5);
    }

    @Test
    void largeRaftLogEntriesTriggerASnapshot() {
        machine.notifyTermIndexUpdated(1, 2);
        assertThat(machine.takeSnapshot()).isNegative();
        pace.applied((int) BYTES_MIN);
        cutAfterSnapshot(2);
        pace.applied((int) BYTES_MIN - 1);
        machine.notifyTermIndexUpdated(1, 3);
        machine.takeSnapshot();
        assertThat(state.pinnedIndex()).isEqualTo(2);
    }

    @Test
    void failedSnapshotIsRetriedAfterTheRegularSnapshotInterval() {
        state.refuseSyncPoints();
        machine.notifyTermIndexUpdated(1, 5);
        machine.takeSnapshot();
        assertThat(pace.isDue(9, null)).isFalse();
        assertThat(pace.isDue(10, null)).isTrue();
    }

    /// Waits until a snapshot at `logIndex` exists.
    ///
    /// @return the index up to which the log is compacted, or a negative number if it is not compacted
    private long cutAfterSnapshot(long logIndex) {
        AtomicLong cut = new AtomicLong();
        Awaitility.await().atMost(PATIENCE).until(() -> {
            cut.set(machine.takeSnapshot());
            SnapshotInfo latest = machine.getLatestSnapshot();
            return latest != null && latest.getIndex() == logIndex;
        });
        return cut.get();
    }

    private void leaderSends(long logIndex) throws IOException {
        File file = machine.getStateMachineStorage().getSnapshotFile(1, logIndex);
        TapeState leader = new TapeState();
        leader.advance(logIndex);
        leader.pin().writeTo(file.toPath());
        MD5FileUtil.computeAndSaveMd5ForFile(file);
    }

    /// Ratis stores the member list of a snapshot on one thread, and applies the entries after the snapshot on
    /// another thread.
    @Test
    void twoThreadsCanReportMembershipChangesConcurrently() throws InterruptedException {
        Runnable reports = () -> {
            for (int index = 1; index <= 200; index++) {
                machine.notifyConfigurationChanged(1, index, RaftConfigurationProto.getDefaultInstance());
            }
        };
        Thread other = Thread.ofPlatform().start(reports);
        reports.run();
        other.join();
        assertThat(state.failures()).isEmpty();
    }

    @Test
    void unexpectedShutdownOfRatisIsReportedAsAFailure() {
        machine.started(() -> new IOException("it stopped"), () -> {});
        machine.close();
        assertThat(state.failures()).hasSize(1);
    }

    @Test
    void intentionalShutdownOfRatisIsNotReportedAsAFailure() {
        machine.started(() -> new IOException("it stopped"), () -> {});
        machine.stopping();
        machine.close();
        assertThat(state.failures()).isEmpty();
    }
}
