package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.ScratchPool;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;
import java.util.function.ToIntFunction;

/// A cache of the directories that one thread keeps open between its calls, so that their paths are not resolved
/// again. If a cached directory is renamed, calls with the old path still act on that directory.
final class OpenDirectories {
    private static final int KEPT_MAX = 16;
    private static final long KEPT_NANOS_MAX = 50_000_000;

    private final ScratchPool scratches;
    private final Map<RelativePath, Integer> descriptors = new LinkedHashMap<>();
    private long firstNanos;
    /// The number of calls in progress. It can exceed 1 because a rename uses two directories at the same time.
    private int users;

    OpenDirectories(ScratchPool scratches) {
        this.scratches = scratches;
    }

    /// @param opener opens the directory, and returns a descriptor or a negated errno
    /// @return the result of `action`, or the negated errno if the directory cannot be opened
    long act(RelativePath directory, ToIntFunction<RelativePath> opener, IntToLongFunction action) {
        boolean isOld = !descriptors.isEmpty() && System.nanoTime() - firstNanos > KEPT_NANOS_MAX;
        if (users == 0 && (isOld || descriptors.size() >= KEPT_MAX)) {
            close();
        }
        Integer descriptor = descriptors.get(directory);
        if (descriptor == null) {
            descriptor = opener.applyAsInt(directory);
            if (descriptor < 0) {
                return descriptor;
            }
            firstNanos = descriptors.isEmpty() ? System.nanoTime() : firstNanos;
            descriptors.put(directory, descriptor);
        }
        users++;
        try {
            return action.applyAsLong(descriptor);
        } finally {
            users--;
        }
    }

    /// Closes the cached directories at and below `path`, because the path may now lead to a different directory.
    void forget(RelativePath path) {
        for (Iterator<Map.Entry<RelativePath, Integer>> all =
                        descriptors.entrySet().iterator();
                all.hasNext(); ) {
            Map.Entry<RelativePath, Integer> one = all.next();
            if (one.getKey().startsWith(path)) {
                close(one.getValue());
                all.remove();
            }
        }
    }

    void close() {
        descriptors.values().forEach(this::close);
        descriptors.clear();
    }

    private void close(int descriptor) {
        Scratch scratch = scratches.take();
        NativeCalls.close(scratch, descriptor);
        scratches.give(scratch);
    }
}
