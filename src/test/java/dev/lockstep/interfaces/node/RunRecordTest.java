package dev.lockstep.interfaces.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.RunRecord;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.replication.replica.recovery.PowerLoss;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RunRecordTest {
    @TempDir
    private Path home;

    private NodeConfig config;
    private RunRecord before;

    @BeforeEach
    void run() throws IOException {
        Files.createDirectories(home.resolve("folder"));
        Files.createDirectories(home.resolve("state"));
        config = new NodeConfig(
                new NodeId("node1"),
                home.resolve("folder"),
                home.resolve("state"),
                new Peers(new TreeMap<>()),
                Address.parse("127.0.0.1:0"));
        before = RunRecord.begun(booted("one"), _ -> 0, config.home(), Optional.empty())
                .synced(7, 70);
    }

    private Machine booted(String id) throws IOException {
        Path proc = home.resolve("proc-" + id);
        Files.createDirectories(proc.resolve("sys/kernel/random"));
        Files.writeString(proc.resolve("sys/kernel/random/boot_id"), id + "\n");
        return new Machine(proc, "UTF-8");
    }

    private RunRecord next(String boot, RunRecord last) throws IOException {
        return RunRecord.begun(booted(boot), _ -> 0, config.home(), Optional.of(last));
    }

    @Test
    void nodeSkipsCrashRecoveryOnItsFirstStart() throws Exception {
        assertThat(RunRecord.begun(booted("one"), _ -> 0, config.home(), Optional.empty())
                        .isRecovering())
                .isFalse();
    }

    @Test
    void processCrashDoesNotTriggerPowerLossRecovery() throws Exception {
        assertThat(next("one", before).isRecovering()).isFalse();
    }

    private PreviousRun followed() throws IOException {
        return LastRun.follow(config.home(), booted("one"), new DurableFiles(), InstantSource.system())
                .previousRun();
    }

    @Test
    void nextRunDetectsWhetherTheProcessWasKilled() throws Exception {
        assertThat(followed()).isEqualTo(new PreviousRun(0, false, -60_000_000_000L, Optional.empty()));
        assertThat(followed()).isEqualTo(new PreviousRun(0, true, -60_000_000_000L, Optional.empty()));
        before.ended().write(new DurableFiles(), config.state());
        assertThat(followed()).isEqualTo(new PreviousRun(7, false, -59_930_000_000L, Optional.empty()));
    }

    @Test
    void crashRecoveryStartsAtTheLastSyncedLogIndex() throws Exception {
        RunRecord after = next("two", before);
        assertThat(after.isRecovering()).isTrue();
        assertThat(after.syncedIndex()).isEqualTo(7);
    }

    @Test
    void fsyncAfterACleanShutdownDoesNotTriggerPowerLossRecovery() throws Exception {
        assertThat(next("two", before.ended().synced(8, 80)).isRecovering()).isFalse();
    }

    @Test
    void rebootAfterCleanShutdownNeedsNoRecovery() throws Exception {
        assertThat(next("two", before.ended()).isRecovering()).isFalse();
    }

    @Test
    void recoveryStartsIfTheFolderIsOnADifferentMountOrDevice() throws Exception {
        RunRecord.MountId place = before.folder();
        for (RunRecord.MountId other : new RunRecord.MountId[] {
            new RunRecord.MountId(place.device() + "1", place.mount()),
            new RunRecord.MountId(place.device(), "unknown/1")
        }) {
            RunRecord moved = new RunRecord(before.boot(), other, before.state(), false, false, 7, 70);
            assertThat(next("one", moved).isRecovering()).as("%s", other).isTrue();
        }
    }

    @Test
    void newMountNamespaceDoesNotTriggerPowerLossRecovery() throws Exception {
        RunRecord.MountId other = new RunRecord.MountId(before.folder().device(), "mnt:[1]/99");
        RunRecord moved = new RunRecord(before.boot(), other, before.state(), false, false, 7, 70);
        assertThat(next("one", moved).isRecovering()).isFalse();
    }

    /// When a container is killed and started again, the kernel can reuse the id of its mount namespace.
    @Test
    void reusedMountNamespaceIdIsNotMistakenForARemount() throws Exception {
        RunRecord killed = RunRecord.begun(mounted(21, 27), _ -> 0, config.home(), Optional.empty());
        assertThat(RunRecord.begun(mounted(51, 57), _ -> 0, config.home(), Optional.of(killed))
                        .isRecovering())
                .isFalse();
        assertThat(RunRecord.begun(mounted(21, 28), _ -> 0, config.home(), Optional.of(killed))
                        .isRecovering())
                .as("the disk was mounted again")
                .isTrue();
    }

    @Test
    void remountIsDetectedEvenIfTheMountIdIsReused() throws Exception {
        Optional<RunRecord> killed =
                Optional.of(RunRecord.begun(mounted(21, 27), unique(100, 101), config.home(), Optional.empty()));
        assertThat(RunRecord.begun(mounted(21, 27), unique(100, 101), config.home(), killed)
                        .isRecovering())
                .as("the mount is unchanged")
                .isFalse();
        assertThat(RunRecord.begun(mounted(21, 27), unique(100, 102), config.home(), killed)
                        .isRecovering())
                .as("the disk was mounted again")
                .isTrue();
        assertThat(RunRecord.begun(mounted(21, 27), unique(200, 201), config.home(), killed)
                        .isRecovering())
                .as("the service restarted in a new mount namespace")
                .isFalse();
        assertThat(RunRecord.begun(mounted(21, 27), _ -> 0, config.home(), killed)
                        .isRecovering())
                .as("the kernel has no unique mount ids")
                .isFalse();
    }

    private static ToLongFunction<Path> unique(long top, long others) {
        return path -> path.getParent() == null ? top : others;
    }

    private Machine mounted(int root, int number) throws IOException {
        Machine machine = booted("one");
        Path self = Files.createDirectories(machine.proc().resolve("self/ns")).resolveSibling("mountinfo");
        Files.writeString(
                self, root + " 1 8:1 / / rw - ext4 x rw\n" + number + " " + root + " 7:0 / " + home + " rw\n");
        Path table = machine.proc().resolve("self/ns/mnt");
        Files.deleteIfExists(table);
        Files.createSymbolicLink(table, Path.of("mnt:[4026531841]"));
        return machine;
    }

    @Test
    void interruptedPowerLossRecoveryContinuesAfterARestart() throws Exception {
        RunRecord recovering = next("two", before);
        assertThat(next("two", recovering).isRecovering()).isTrue();
        assertThat(next("two", recovering.synced(9, 90)).isRecovering()).isFalse();
    }

    /// Simulates a node start after a power loss. The node then assumes that the writes up to some point in time
    /// may be lost. Returns that point in time.
    ///
    /// @param bootMillis the boot time according to the machine's current clock
    private long lossMillis(long bootMillis) throws IOException {
        Machine machine = booted("two");
        Files.writeString(machine.proc().resolve("stat"), "btime " + bootMillis / 1_000 + "\n");
        return TimeUnit.NANOSECONDS.toMillis(LastRun.follow(
                        config.home(), machine, new DurableFiles(), () -> Instant.ofEpochMilli(bootMillis + 20_000))
                .powerLoss()
                .orElseThrow()
                .beforeNanos());
    }

    /// A machine without a battery-backed clock boots with the time of its last shutdown.
    @Test
    void powerLossTimeIsEstimatedEvenIfTheClockIsBehind() throws Exception {
        before.write(new DurableFiles(), config.state());
        Path written = Files.createDirectories(config.state().resolve("index")).resolve("000004.log");
        long lastMillis = 1_800_000_000_000L;
        Files.writeString(written, "the last write before the loss");
        Files.setLastModifiedTime(written, FileTime.fromMillis(lastMillis));

        assertThat(lossMillis(lastMillis - 10_000)).isGreaterThan(lastMillis + 10_000);
        Files.setLastModifiedTime(written, FileTime.fromMillis(lastMillis + 30_000));
        assertThat(lossMillis(lastMillis - 10_000))
                .as("the first start was killed")
                .isEqualTo(lastMillis + 60_000);
    }

    @Test
    void editsAfterARebootAreNotMistakenForPowerLossDamage() throws Exception {
        before.write(new DurableFiles(), config.state());
        assertThat(lossMillis(1_800_000_000_000L)).isEqualTo(1_800_000_000_000L);
        assertThat(lossMillis(1_800_000_000_000L))
                .as("the first start was killed")
                .isEqualTo(1_800_000_000_000L);
    }

    /// Changes that a user makes after the node has exited are edits, not lost writes.
    @Test
    void editsMadeAfterADiskFailureAreNotMistakenForDamage() throws Exception {
        before.doubted().write(new DurableFiles(), config.state());
        FileTime failed = FileTime.fromMillis(before.syncedMillis() + 5_000);
        Files.setLastModifiedTime(config.state().resolve("run"), failed);
        PowerLoss loss = followed().powerLoss().orElseThrow();
        assertThat(loss.syncedIndex()).isEqualTo(7);
        assertThat(loss.beforeNanos()).isEqualTo(failed.to(TimeUnit.NANOSECONDS));
    }

    @Test
    void savedShutdownRecordIsReadBackUnchanged() throws Exception {
        assertThat(RunRecord.read(home)).isEmpty();
        before.write(new DurableFiles(), home);
        assertThat(RunRecord.read(home)).contains(before);
        before.ended().write(new DurableFiles(), home);
        assertThat(RunRecord.read(home)).contains(before.ended());
    }

    @Test
    void nodeRunsFullRecoveryIfItsShutdownRecordIsDamagedOrMissing() throws Exception {
        Files.writeString(home.resolve("run"), "garbage");
        assertThat(next("one", RunRecord.read(home).orElseThrow()).isRecovering())
                .isTrue();
        Files.delete(home.resolve("run"));
        Files.writeString(home.resolve("incarnation"), "1\n");
        assertThat(RunRecord.read(home).orElseThrow().syncedIndex()).isZero();
        assertThat(RunRecord.read(home).orElseThrow().isRecovering()).isTrue();
    }
}
