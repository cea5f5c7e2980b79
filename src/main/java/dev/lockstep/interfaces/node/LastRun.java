package dev.lockstep.interfaces.node;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.UniqueMounts;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.RunRecord;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.recovery.PowerLoss;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import dev.lockstep.replication.replica.recovery.SyncPoint;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maintains the run record, a file in the state directory. At its next start, the node reads this file to learn
/// whether writes may have been lost, for example in a power loss. While the node runs, a worker thread of the
/// folder calls this class. At shutdown, the thread that closes the node calls it.
public final class LastRun {
    /// A generous upper bound on how far the timestamps of a file system can lag behind the system clock.
    private static final long MARGIN_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Logger log = LoggerFactory.getLogger(LastRun.class);

    private final NodeHome home;
    private final DurableFiles files;
    private final InstantSource clock;
    /// The time of the last write of the previous run, in nanoseconds since 1970.
    private final long lastNanos;

    private Optional<PowerLoss> powerLoss;
    private final boolean wasKilled;
    private volatile RunRecord record;

    private LastRun(
            NodeHome home,
            DurableFiles files,
            InstantSource clock,
            RunRecord record,
            long lastNanos,
            boolean wasKilled,
            Optional<PowerLoss> powerLoss) {
        this.home = home;
        this.files = files;
        this.clock = clock;
        this.record = record;
        this.lastNanos = lastNanos;
        this.wasKilled = wasKilled;
        this.powerLoss = powerLoss;
    }

    /// Reads the run record that the node's previous run left in the state directory, and durably replaces it
    /// with a record for this run.
    static LastRun follow(NodeHome home, Machine machine, DurableFiles files, InstantSource clock) throws IOException {
        Optional<RunRecord> before = RunRecord.read(home.state());
        RunRecord now = RunRecord.begun(machine, UniqueMounts::of, home, before);
        Optional<PowerLoss> loss = Optional.empty();
        long lastNanos = RunRecord.lastWriteNanos(home.state());
        long beforeNanos = 0;
        if (now.isRecovering()) {
            beforeNanos = lossNanos(machine, before.get(), home, latestNanos(clock, lastNanos), lastNanos);
            loss = Optional.of(PowerLoss.of(now.syncedIndex(), now.syncedMillis(), beforeNanos));
            log.atWarn()
                    .addKeyValue("syncPoint", now.syncedIndex())
                    .log("the previous run was interrupted by a power loss or a disk failure; checking all writes"
                            + " since the last recorded sync to disk");
        }
        now.write(files, home.state());
        if (loss.isPresent()) {
            RunRecord.date(home.state(), beforeNanos);
        }
        FailPoint.RUN_RECORDED.reach();
        boolean wasKilled = before.filter(run -> !run.isClean()).isPresent();
        return new LastRun(home, files, clock, now, lastNanos, wasKilled, loss);
    }

    /// Returns the current time. If the clock shows a time before the last write of the previous run, returns a
    /// time shortly after that write instead.
    private static long latestNanos(InstantSource clock, long lastNanos) {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        return nowNanos > lastNanos ? nowNanos : lastNanos + MARGIN_NANOS;
    }

    /// Returns the end of the period in which writes may have been lost. Files that were changed later are
    /// intact. The period normally ends at the reboot, or at the time when an earlier run of the node recorded
    /// the loss.
    private static long lossNanos(Machine machine, RunRecord before, NodeHome home, long nowNanos, long lastNanos)
            throws IOException {
        boolean hasBooted = System.getProperty(Machine.BOOT_ID) == null
                && !before.boot().equals(machine.bootId().orElse(""));
        if (hasBooted) {
            // The kernel derives the boot time from the current clock. If the clock is behind, the boot appears
            // to be earlier than the writes of the previous run, and the boot time cannot be used.
            OptionalLong bootNanos = machine.bootNanos();
            return bootNanos.isPresent() && bootNanos.getAsLong() > lastNanos
                    ? bootNanos.getAsLong()
                    : Math.max(nowNanos, lastNanos + MARGIN_NANOS);
        }
        return before.isRecovering() ? RunRecord.writtenNanos(home.state()).orElse(nowNanos) : nowNanos;
    }

    /// Records that the state directory was restored from a backup. The backup states when the node last synced
    /// its writes to disk. The node must check every write after that time.
    void markRestored() throws IOException {
        record = record.doubted();
        record.write(files, home.state());
        long beforeNanos = latestNanos(clock, lastNanos);
        RunRecord.date(home.state(), beforeNanos);
        powerLoss = Optional.of(PowerLoss.of(record.syncedIndex(), record.syncedMillis(), beforeNanos));
    }

    /// Returns whether the node is still recovering from lost writes, for example after a power loss. The
    /// recovery ends once the node has recorded its next sync to disk. If the process is killed earlier, the next
    /// start repeats the recovery, which can restore files that users have deleted in the meantime.
    boolean isRecovering(long handledIndex) {
        RunRecord now = record;
        return now.isRecovering() && handledIndex > now.syncedIndex();
    }

    Optional<PowerLoss> powerLoss() {
        return powerLoss;
    }

    /// Returns how the node's previous run ended, and which of its writes are known to be on disk.
    PreviousRun previousRun() {
        return new PreviousRun(syncedIndex(), wasKilled, durableNanos(), powerLoss);
    }

    long syncedIndex() {
        return record.syncedIndex();
    }

    /// Returns the time before which all writes are known to be durable, in nanoseconds since 1970.
    long durableNanos() {
        return durableNanos(record);
    }

    private static long durableNanos(RunRecord record) {
        return TimeUnit.MILLISECONDS.toNanos(record.syncedMillis()) - MARGIN_NANOS;
    }

    /// Creates the object that syncs the folder and the state directory to disk. After a loss of writes, also
    /// drops recently written files from the page cache, which may still hold data that never reached the disk.
    ///
    /// @param failed receives the cause if the node has to stop
    Durability durability(FolderRoot folder, FolderRoot state, Consumer<Throwable> failed) {
        powerLoss.ifPresent(_ -> {
            Durability.forgetCached(folder, durableNanos());
            Durability.forgetCached(state, durableNanos());
        });
        return new Durability(List.of(folder, state), System::nanoTime, this::doubt, failed::accept);
    }

    synchronized void synced(SyncPoint point) {
        record = record.synced(point.logIndex(), clock.millis() - point.took().toMillis());
        try {
            record.write(files, home.state());
        } catch (IOException failure) {
            // This failure is harmless. The state directory still has the time of the previous sync to disk,
            // so the node merely checks more files after a power loss.
            log.atWarn()
                    .addKeyValue("cause", failure.toString())
                    .log("could not save the position of the last disk sync in the state directory");
        }
    }

    /// Records that a disk may have lost writes. The next run of the node then checks every write since the last
    /// sync to disk.
    private synchronized void doubt() {
        record = record.doubted();
        try {
            record.write(files, home.state());
        } catch (IOException failure) {
            log.atError()
                    .addKeyValue("cause", failure.toString())
                    .log("the disk failure could not be recorded in the state directory");
        }
    }

    /// Makes all writes durable and records a clean shutdown. Call this after the control loop of the folder has
    /// stopped.
    synchronized void end(FolderReplica replica) {
        if (!replica.isRecovered()) {
            return;
        }
        try {
            replica.syncAtEnd();
            record = record.ended();
            record.write(files, home.state());
        } catch (IOException failure) {
            log.atWarn()
                    .addKeyValue("cause", failure.toString())
                    .log("the sync to disk at shutdown failed; recent writes will be checked at the next start");
        }
    }
}
