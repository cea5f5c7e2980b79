package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorageDirectory;

/// Deletes the beginning of the log from the disk when an administrator erases a file. Ratis deletes only whole
/// segments that are closed and covered by a snapshot. The deletion therefore takes three steps: close the open
/// segment, take a snapshot after it, and purge the log.
///
/// Only one thread may use this class.
final class LogDiscarding {
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.\\d+_(\\d+)(?:\\.md5)?");

    private final RaftServer.Division division;
    private final CatalogStateMachine machine;
    private final Runnable appendNothing;

    /// @param appendNothing makes the leader append an empty log entry. This is needed because a snapshot starts or
    ///     finishes only when a log entry is applied
    LogDiscarding(RaftServer.Division division, CatalogStateMachine machine, Runnable appendNothing) {
        this.division = division;
        this.machine = machine;
        this.appendNothing = appendNothing;
    }

    /// Performs the next of the three deletion steps (see
    /// [dev.lockstep.cluster.consensus.Consensus#discardUpTo]). The files on disk alone determine which step is
    /// next, so the deletion resumes after a crash.
    boolean step(long logIndex) throws IOException {
        RaftStorageDirectory home = division.getRaftStorage().getStorageDir();
        List<Matcher> segments = named(home.getCurrentDir().toPath(), SEGMENT, logIndex);
        if (segments.stream().anyMatch(segment -> segment.group(2) == null)) {
            RatisInternals.closeOpenSegment(division.getRaftLog(), logIndex);
            return false;
        }
        // The snapshot must include the first entry after the segments that will be deleted. This ensures that
        // the log never becomes empty.
        long wantedIndex = segments.stream()
                .mapToLong(segment -> Long.parseLong(segment.group(2)) + 1)
                .max()
                .orElse(logIndex);
        if (machine.snapshotIndex() < wantedIndex) {
            if (machine.demandSnapshot(wantedIndex)) {
                appendNothing.run();
            }
            return false;
        }
        FailPoint.ERASING_SNAPSHOT.reach();
        if (!segments.isEmpty()) {
            var _ = division.getRaftLog().purge(machine.snapshotIndex());
            return false;
        }
        Path snapshots = home.getStateMachineDir().toPath();
        for (Matcher older : named(snapshots, SNAPSHOT, logIndex - 1)) {
            Files.deleteIfExists(snapshots.resolve(older.group()));
        }
        return true;
    }

    /// Returns a matcher for each file in `directory` whose name matches the pattern `name`. A file is included
    /// only if the first number in its name is at most `logIndex`.
    private static List<Matcher> named(Path directory, Pattern name, long logIndex) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> name.matcher(file.getFileName().toString()))
                    .filter(found -> found.matches() && Long.parseLong(found.group(1)) <= logIndex)
                    .toList();
        }
    }
}
