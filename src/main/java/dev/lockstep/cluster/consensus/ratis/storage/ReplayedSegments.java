package dev.lockstep.cluster.consensus.ratis.storage;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/// Drops log entries from memory after they have been replayed at startup. This concerns the entries in log
/// segments that were closed before this process started. To apply such an entry, Ratis reads its whole segment
/// into memory. Ratis frees none of these segments until it closes a new segment, so replaying a long log would
/// fill the heap.
///
/// Ratis has no public method for this, so the internal method of the bundled Ratis version is called by
/// reflection. Only the thread that applies log entries uses this class.
public final class ReplayedSegments {
    private static final Pattern CLOSED = Pattern.compile("log_\\d+-(\\d+)");
    private static final long DROPPED_EACH_BYTES = 4 << 20;

    private final Object cache;
    private final Method evict;
    private final long lastIndex;
    private long bytes;
    private boolean isPassed;

    private ReplayedSegments(Object cache, Method evict, long lastIndex) {
        this.cache = cache;
        this.evict = evict;
        this.lastIndex = lastIndex;
    }

    /// @param current the directory that contains the log of a Raft group. The log must not be in use, and the
    ///     directory does not have to exist
    /// @return the last log index in a closed segment, or -1 if there is none
    public static long lastIndex(Path current) throws IOException {
        if (!Files.isDirectory(current)) {
            return -1;
        }
        try (Stream<Path> files = Files.list(current)) {
            return files.map(file -> CLOSED.matcher(file.getFileName().toString()))
                    .filter(Matcher::matches)
                    .mapToLong(matcher -> Long.parseLong(matcher.group(1)))
                    .max()
                    .orElse(-1);
        }
    }

    public static ReplayedSegments of(RaftLog log, long lastIndex) {
        try {
            Object cache = method(log.getClass(), "getRaftLogCache").invoke(log);
            Method evict = method(cache.getClass(), "evictCache", long[].class, long.class, long.class);
            return new ReplayedSegments(cache, evict, lastIndex);
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException(
                    "unsupported Ratis version: an internal field or method is not accessible", another);
        }
    }

    public static Method method(Class<?> type, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = type.getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }

    /// Called after each applied entry.
    ///
    /// @param sizeBytes the size of the entry
    public void applied(long index, int sizeBytes) {
        if (isPassed) {
            return;
        }
        bytes += sizeBytes;
        isPassed = index > lastIndex;
        if (isPassed || bytes >= DROPPED_EACH_BYTES) {
            bytes = 0;
            drop(index);
        }
    }

    private void drop(long appliedIndex) {
        long @Nullable [] noFollowers = null;
        try {
            evict.invoke(cache, noFollowers, lastIndex, appliedIndex);
        } catch (IllegalAccessException | InvocationTargetException failed) {
            throw new IllegalStateException("applied segments of the log cannot be dropped from memory", failed);
        }
    }
}
