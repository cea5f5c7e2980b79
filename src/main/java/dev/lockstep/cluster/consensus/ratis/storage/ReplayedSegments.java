package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;

/// Drops log entries from memory after they have been replayed at startup. This concerns the entries in log
/// segments that were closed before this process started. To apply such an entry, Ratis reads its whole segment
/// into memory. Ratis frees none of these segments until it closes a new segment, so replaying a long log would
/// fill the heap.
///
/// Only the thread that applies log entries uses this class.
public final class ReplayedSegments {
    private static final Pattern CLOSED = Pattern.compile("log_\\d+-(\\d+)");
    private static final long DROPPED_EACH_BYTES = 4 << 20;

    private final RaftLog log;
    private final long lastIndex;
    private long bytes;
    private boolean isPassed;

    public ReplayedSegments(RaftLog log, long lastIndex) {
        this.log = log;
        this.lastIndex = lastIndex;
    }

    /// @param current the directory that contains the log of a Raft group. The log must not be in use, and the
    ///     directory does not have to exist
    /// @return the last log index in a closed segment, or -1 if there is none
    public static long lastIndex(Path current) throws IOException {
        return lastIndex(current, CLOSED, 1);
    }

    /// @param home the storage directory of a Raft group
    /// @return the log index of the newest snapshot, or -1 if there is none
    static long snapshotIndex(Path home) throws IOException {
        return lastIndex(home.resolve("sm"), SimpleStateMachineStorage.SNAPSHOT_REGEX, 2);
    }

    /// Returns the highest number that a group of `name` matches in the file names, or -1 if there is none.
    private static long lastIndex(Path directory, Pattern name, int group) throws IOException {
        return DurableFiles.list(directory, "").stream()
                .map(file -> name.matcher(file.getFileName().toString()))
                .filter(Matcher::matches)
                .mapToLong(matcher -> Long.parseLong(matcher.group(group)))
                .max()
                .orElse(-1);
    }

    /// Called after each applied entry.
    public void applied(long index, int sizeBytes) {
        if (isPassed) {
            return;
        }
        bytes += sizeBytes;
        isPassed = index > lastIndex;
        if (isPassed || bytes >= DROPPED_EACH_BYTES) {
            bytes = 0;
            RatisInternals.evictSegments(log, lastIndex, index);
        }
    }
}
