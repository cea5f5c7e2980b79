package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Rate-limits the reading of files that keep growing, whether a program or this node appends to them. Verifying
/// that the old bytes are unchanged requires reading the whole file. The node therefore spends at most about 10 %
/// of the time reading each such file. Only the control loop uses this class.
final class GrowingFiles {
    private static final int REST = 9;
    private static final long REST_NANOS_MAX = 60_000_000_000L;
    private static final int READ_NANOS_PER_BYTE = 2;
    /// A growing file is not read again until the version from the previous read is committed, or until this
    /// extra time has passed. Without the wait, each read would replace the previous version, and a continuously
    /// growing file might never be proposed.
    private static final long DECISION_NANOS_MAX = 5_000_000_000L;
    private static final long POLL_NANOS = 50_000_000;
    /// The maximum number of tracked files. Other files are read without a pause.
    private static final int FILES_MAX = 4096;

    private final ObservedFolder folder;
    private final Observation observation;
    private final SequencedMap<RelativePath, Rest> paused = new LinkedHashMap<>();

    /// The pause before the next read of a file.
    ///
    /// @param isAppended whether this node has appended to the file and has not verified the result yet
    private record Rest(Inode inode, long untilNanos, boolean isAppended) {}

    GrowingFiles(ObservedFolder folder) {
        this.folder = folder;
        this.observation = folder.observation();
    }

    void onRead(RelativePath path, Inode inode, long tookNanos, long nowNanos) {
        put(path, new Rest(inode, nowNanos + Math.min(REST * tookNanos, REST_NANOS_MAX), false));
    }

    /// Schedules a delayed read of a file that this node has appended to, in order to verify the file's content.
    /// Further appends do not postpone that read.
    void onAppended(RelativePath path, Inode inode, long sizeBytes, long nowNanos) {
        Rest rest = paused.get(path);
        if (rest == null || !rest.isAppended()) {
            put(
                    path,
                    new Rest(inode, nowNanos + Math.min(REST * sizeBytes * READ_NANOS_PER_BYTE, REST_NANOS_MAX), true));
        }
    }

    private void put(RelativePath path, Rest rest) {
        paused.putLast(path, rest);
        if (paused.size() > FILES_MAX) {
            paused.pollFirstEntry();
        }
    }

    /// Returns how many nanoseconds the next scan of the path should be delayed. Returns 0 if the file has
    /// changed in any other way than by growing.
    ///
    /// @param isAwaited whether a `sync` barrier is waiting for the file
    long restNanos(RelativePath path, boolean isAwaited, long nowNanos) {
        Rest rest = paused.get(path);
        if (rest == null) {
            return 0;
        }
        long leftNanos = rest.untilNanos() - nowNanos;
        if (rest.isAppended()) {
            if (!isAwaited && leftNanos > 0 && isAsObserved(path, observation.item(rest.inode()))) {
                return leftNanos;
            }
            paused.remove(path);
            return 0;
        }
        boolean isUndecided = observation.isDiffering(rest.inode()) && leftNanos > -DECISION_NANOS_MAX;
        long restNanos = Math.max(isAwaited ? 0 : leftNanos, isUndecided ? POLL_NANOS : 0);
        return restNanos > 0 && isLonger(path, observation.item(rest.inode())) ? restNanos : 0;
    }

    private boolean isAsObserved(RelativePath path, @Nullable Item known) {
        Stamp now = folder.stat(path);
        return known != null && now != null && now.isUnchangedSince(known.stamp());
    }

    private boolean isLonger(RelativePath path, @Nullable Item known) {
        Stamp now = folder.stat(path);
        return known != null
                && known.isRead()
                && known.stamp().sizeBytes() > SmallContents.EACH_BYTES_MAX
                && now != null
                && now.isLongerThan(known.stamp())
                && known.inode().equals(observation.recordedAt(path))
                && known.diskName().name().equals(path.name());
    }
}
